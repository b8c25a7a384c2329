import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { createHash } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DROVER_LAYOUT, HostIdSchema, type Order } from '@drover/protocol'
import { fromBase64Url, fromUtf8, hostIdOf, signingKeyFromSeed, toVerifyKey } from '@drover/protocol/node'
import { dataDirAt, initDataDir } from '../../../packages/coordinator/src/system/data-dir.ts'
import { seededRandom } from '../builders/random.ts'
import { writeMigratedDatabase } from '../coordinator/migrated-database.ts'
import { createTestHost } from '../wire/identity.ts'
import { startSimAgentProcess } from './agent.ts'
import type { SimAgent } from './agent-state.ts'
import { type SimCoordinator, startSimCoordinator } from './coordinator.ts'
import { SimDisk, writeDiskText } from './disk.ts'
import { tickEtcd } from './etcd.ts'
import { createInvariantChecker, type InvariantChecker } from './invariant-checker.ts'
import { FAKE_BINARIES, type SimScenario } from './stories.ts'
import { daemonReload } from './systemd.ts'
import { createTimeline } from './timeline.ts'
import { COORDINATOR_NAME, randomBetween, type SimMachine, type Simulation } from './simulation.ts'

/** A simulated installation: hosts with their Drover agents, and a coordinator that restarts whenever it dies. */
export type SimEnvironment = {
  readonly state: Simulation
  readonly story: SimScenario
  readonly checker: InvariantChecker
  readonly agents: readonly SimAgent[]
  /** The event log, with the seconds since the start on each line. */
  readonly trace: readonly string[]
  /** Returns the coordinator, or null while it is down. */
  readonly coordinator: () => SimCoordinator | null
  readonly trapCommit: (left: number) => void
  /** Names the hosts, and the coordinator, whose injected crash hasn't fired yet. */
  readonly pendingCrashes: () => readonly string[]
  /** Cancels the injected crashes that haven't fired. */
  readonly disarm: () => void
  readonly remove: () => Promise<void>
}

const START_TIME = 1_780_000_000_000
const TICK_MS = 500

/** Use tmpfs if possible, because the simulation doesn't test disk speed. */
const folder = (): string => (existsSync('/dev/shm') ? '/dev/shm' : tmpdir())

/** Creates a coordinator data directory with keys and a database, to be copied for each simulation. */
export const createSimDataDirTemplate = async (): Promise<string> => {
  const root = mkdtempSync(join(folder(), 'drover-sim-'))
  await initDataDir(dataDirAt(root), {
    version: 1,
    listen: { host: '127.0.0.1', port: 8443 },
    advertise: ['https://10.0.0.1:8443'],
  })
  await writeMigratedDatabase(dataDirAt(root).database)
  return root
}

const machineFrom = (name: string, lastOctet: number, publicKey: Uint8Array): SimMachine => {
  const disk = new SimDisk()
  for (const path of ['/etc/systemd/system', '/usr/local/bin', '/var/lib/drover/undo'])
    writeDiskText(disk, `${path}/.keep`, '')
  for (const [file, text] of Object.entries(FAKE_BINARIES))
    writeDiskText(disk, `${DROVER_LAYOUT.importFolder}/${file}`, text)
  writeDiskText(disk, '/etc/drover/agent.json', JSON.stringify({ urls: ['https://10.0.0.1:8443'] }))
  writeDiskText(
    disk,
    '/proc/net/route',
    'Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT\neth0\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0\n',
  )
  return {
    id: HostIdSchema.parse(hostIdOf(publicKey)),
    name,
    ip: `10.0.0.${String(lastOctet)}`,
    disk,
    units: new Map(),
    transient: new Map(),
    isOn: true,
    isGone: false,
    boots: 1,
    k3s: null,
  }
}

type SimSiteOptions = { readonly template: string; readonly story: SimScenario; readonly seed: number }

const secretOf = ({ seed, story }: SimSiteOptions, name: string): Uint8Array =>
  createHash('sha256')
    .update(`${story.name} ${String(seed)} ${name}`)
    .digest()

const namesOf = ({ servers, agents }: SimScenario): readonly (readonly [name: string, place: number])[] => [
  ...Array.from({ length: servers }, (_, index): [string, number] => [`s${String(index + 1)}`, 11 + index]),
  ...Array.from({ length: agents }, (_, index): [string, number] => [`w${String(index + 1)}`, 101 + index]),
]

type SiteState = {
  coordinator: SimCoordinator | null
  trap: number
  isRemoved: boolean
  readonly trace: string[]
}

/** Creates a simulated installation whose hosts are all enrolled and connected, with no k3s installed. */
export const createSimEnvironment = async (options: SimSiteOptions): Promise<SimEnvironment> => {
  const { template, story, seed } = options
  const root = mkdtempSync(join(folder(), 'drover-sim-'))
  cpSync(template, `${root}/home`, { recursive: true, preserveTimestamps: true })
  const siteState: SiteState = { coordinator: null, trap: 0, isRemoved: false, trace: [] }
  const timeline = createTimeline(START_TIME)
  // Point `Date.now` at the simulated clock, because the Drover agent's real code uses it to date snapshots.
  const realNow = Date.now
  Date.now = () => Math.floor(timeline.now())
  const hosts = namesOf(story).map(([name, lastOctet]) => {
    const keys = { ...createTestHost({ hostname: name }), node: signingKeyFromSeed(secretOf(options, name)) }
    return { keys, machine: machineFrom(name, lastOctet, keys.node.publicKey) }
  })
  const checker = createInvariantChecker(() => sim)
  const sim: Simulation = {
    timeline,
    random: seededRandom(seed),
    machines: hosts.map(({ machine }) => machine),
    stores: [],
    cuts: new Set(),
    conditions: { delay: 20, twice: 0, late: 0, slow: 1 },
    clock: { ahead: 0, served: 0 },
    calls: new Map(),
    recordEvent: (event) => checker.onEvent({ at: timeline.now(), ...event }),
    atCoordinator: async (work) => {
      const { coordinator } = siteState
      return coordinator === null ? null : coordinator.runIfAlive(() => work(coordinator.context))
    },
    note: (text) =>
      void siteState.trace.push(`${((timeline.now() - START_TIME) / 1000).toFixed(1).padStart(7)}  ${text}`),
  }
  await superviseCoordinator({ state: sim, held: siteState, checker, root })
  const key = siteState.coordinator?.context.keys.signing.publicKey
  const coordinatorKey = key === undefined ? null : toVerifyKey(key)
  if (coordinatorKey === null) throw new Error('the coordinator did not start')
  const agents = hosts.map(({ keys, machine }): SimAgent => ({
    state: sim,
    machine,
    keys,
    coordinatorKey,
    dir: `${root}/${machine.name}`,
    children: new Map(),
    resident: null,
    trap: null,
    dial: async (agent, link) => (await siteState.coordinator?.accept(agent, link)) ?? false,
    onStep: (_agent, order, isOver) => (isOver ? checker.onStepEnd(order) : checker.onStepStart(order)),
    onOrder: (text) => checker.onOrder(orderIn(text)),
  }))
  for (const agent of agents) {
    daemonReload(agent.machine)
    await siteState.coordinator?.enrol(agent, {
      role: agent.machine.name.startsWith('w') ? 'worker' : 'server',
    })
    startSimAgentProcess(agent)
  }
  tick(sim, checker)
  return {
    state: sim,
    story,
    checker,
    agents,
    trace: siteState.trace,
    coordinator: () => siteState.coordinator,
    trapCommit: (left) => void (siteState.trap = left),
    pendingCrashes: () => [
      ...(siteState.trap > 0 ? [COORDINATOR_NAME] : []),
      ...agents.flatMap(({ trap, machine }) => (trap === null ? [] : [machine.name])),
    ],
    disarm: () => {
      siteState.trap = 0
      for (const agent of agents) agent.trap = null
    },
    remove: async () => {
      siteState.isRemoved = true
      Date.now = realNow
      await siteState.coordinator?.kill()
      rmSync(root, { recursive: true, force: true })
    },
  }
}

const orderIn = (text: string): Order =>
  JSON.parse(fromUtf8(fromBase64Url(text) ?? new Uint8Array()) ?? '') as Order

type Starting = {
  readonly state: Simulation
  readonly held: SiteState
  readonly checker: InvariantChecker
  readonly root: string
}

/**
 * Starts the coordinator, kills it at a database commit if a crash was injected there, and restarts it after
 * a delay.
 */
const superviseCoordinator = async (of: Starting): Promise<void> => {
  const { state: sim, held: siteState, checker, root } = of
  const scheduleRestart = (): void => {
    siteState.coordinator = null
    if (!siteState.isRemoved)
      sim.timeline.after(randomBetween(sim, 1_000, 20_000), () => superviseCoordinator(of))
  }
  siteState.coordinator = await startSimCoordinator({
    state: sim,
    root: `${root}/home`,
    onPlan: checker.plans,
    onCommit: () => {
      if (siteState.trap === 0) return false
      siteState.trap -= 1
      if (siteState.trap === 0) sim.note('the coordinator dies at a commit')
      return siteState.trap === 0
    },
    onDeath: scheduleRestart,
  })
  if (siteState.coordinator === null) scheduleRestart()
}

const tick = (sim: Simulation, checker: InvariantChecker): void => {
  tickEtcd(sim)
  checker.onTick()
  sim.timeline.after(TICK_MS, () => tick(sim, checker))
}
