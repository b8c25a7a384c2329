import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { desiredServerCount, nextWindowOpening } from '@drover/protocol'
import { readServerTokens } from '../../../packages/coordinator/src/backups/snapshots/write-backup.ts'
import { readNotificationChannels } from '../../../packages/coordinator/src/store/notification-channels.ts'
import { createReleaseChannels } from '../../../packages/coordinator/src/system/releases/release-channels.ts'
import { createReleaseChecksums } from '../../../packages/coordinator/src/system/releases/release-checksums.ts'
import { runCliAgainst } from '../cli/connected-io.ts'
import { callApi } from '../coordinator/call-api.ts'
import { createTestClock } from '../coordinator/clock.ts'
import { startTestCoordinator, type TestCoordinator } from '../coordinator/coordinator.ts'
import { enrolHost } from '../coordinator/scripted-host.ts'
import { cacheRestic } from '../coordinator/volume-host.ts'
import { dial } from './host-link.ts'
import { emptyK3sCluster, type K3sCluster, type K3sSite } from './k3s-cluster.ts'
import { copyMachine, type Machine, makeMachine, type Place } from './machine.ts'
import {
  CLUSTERS,
  type ClusterName,
  DAY,
  FIRST_CHANGE,
  FIRST_VERSION,
  HOUR,
  MINUTE,
  ROLES,
  SNAPSHOTS,
  type SpecChoices,
  specOf,
  WINDOW,
} from './specs.ts'
import { type Progress, runMachines } from './run-machines.ts'
import { createTaskDriver, type TaskDriver } from './task-driver.ts'
import { startUpstream, type Upstream } from './upstream.ts'
import type { Summary } from '@drover/protocol/summary'

/** The length of a tick while something happens. */
const BUSY_TICK_MS = 2_500
/**
 * The lengths of the ticks after the last thing has happened. They outlast the coordinator's short delays,
 * such as those of alerts and address moves, and then its limits of half an hour. After them, time jumps.
 */
const QUIET_TICKS_MS = [BUSY_TICK_MS, 10_000, 50_000, 130_000, 11 * MINUTE, 21 * MINUTE, MINUTE] as const

type Person = Pick<Parameters<typeof runCliAgainst>[0], 'typed' | 'ask' | 'isTerminal' | 'from'>

type World = {
  readonly machines: Machine[]
  readonly k3s: Readonly<Record<ClusterName, K3sCluster>>
  readonly upstream: Upstream
}

export type Layout = {
  readonly places: readonly Place[]
  readonly createClusters: (site: ModelSite) => Promise<void>
}

const TWO_CLUSTERS: Layout = {
  places: CLUSTERS.flatMap((site) =>
    ROLES[site].map((role, at) => {
      const ip = `10.0.${site === 'edge' ? '1' : '0'}.${String(11 + at)}`
      return { name: `${site}-${String(at + 1)}`, ip, site, role }
    }),
  ),
  createClusters: async (site) => {
    for (const cluster of CLUSTERS)
      await site.must(
        'apply',
        '-f',
        site.writeSpec(cluster, site.specOf(cluster, { change: FIRST_CHANGE })),
        '--yes',
      )
  },
}

/** Clusters of simulated machines, and a real coordinator with all its routes and background tasks. */
export class ModelSite {
  coordinator: TestCoordinator
  token = ''
  readonly world: World
  /** The first three numbers of each site's addresses. */
  readonly lans: Record<ClusterName, string> = { edge: '10.0.1', home: '10.0.0' }
  /** A person writes a new router's network into the spec only once a host has appeared in it. */
  readonly #seenLans = { ...this.lans }
  /** The data that steps have destroyed. */
  readonly losses: string[] = []
  /** The data whose loss a command has announced. */
  readonly namedLosses = new Set<string>()
  /** Counts the accepted requests and commands that change something, and the coordinator's restarts. */
  changes = 0
  /** When its database was last restored, and whether a person has confirmed that. */
  restore: { readonly at: number; isConfirmed: boolean } | null = null
  afterTick = async (): Promise<void> => undefined
  #tasks: TaskDriver | null = null
  #quietTicks = 0
  #hasOrders = false

  private constructor(coordinator: TestCoordinator, world: World) {
    this.coordinator = coordinator
    this.world = world
    this.#startTasks()
  }

  /** Creates the clusters, lets them make their first backups, and stops. Use the result only through `copy`. */
  static async createTemplate(hostSeed = 0, layout: Layout = TWO_CLUSTERS): Promise<ModelSite> {
    const coordinator = await startTestCoordinator()
    const now = coordinator.clock.now()
    const machines = layout.places.map((place) => makeMachine(place, now, hostSeed))
    const k3s = Object.fromEntries(
      machines.map((machine) => [machine.site, emptyK3sCluster()]),
    ) as World['k3s']
    const site = new ModelSite(coordinator, { machines, k3s, upstream: await startUpstream(FIRST_VERSION) })
    site.token = await coordinator.token('admin', { expiresAt: now + 3000 * DAY })
    await cacheRestic(coordinator, null)
    for (const machine of machines) await enrolHost(coordinator, machine)
    await site.api('POST /api/v1/recovery-keys', {})
    await site.api('POST /api/v1/receivers', { name: 'pager', to: `${site.world.upstream.url}/alerts` })
    await site.tick()
    await layout.createClusters(site)
    await site.pass(site.nextBackupAt - site.now + HOUR)
    await site.#stop()
    return site
  }

  /** A host's snapshots name the token of its cluster, which exists only once that is created. */
  async #shareTokens(): Promise<void> {
    for (const machine of this.world.machines)
      if (machine.snapshotToken === undefined && this.state.clusters.has(machine.site))
        [machine.snapshotToken] = (await readServerTokens(this.coordinator.context, machine.site)).keys()
  }

  async copy(): Promise<ModelSite> {
    const root = mkdtempSync(join(tmpdir(), 'drover-model-'))
    cpSync(this.coordinator.root, root, { recursive: true, preserveTimestamps: true })
    const { machines, k3s, upstream } = this.world
    upstream.newest = FIRST_VERSION
    const site = new ModelSite(await startTestCoordinator({ root, clock: createTestClock(this.now) }), {
      machines: machines.map(copyMachine),
      k3s: structuredClone(k3s),
      upstream,
    })
    site.token = this.token
    await site.tick()
    // Rollouts and alerts wait while hosts may still be reconnecting.
    await site.tick(200_000)
    return site
  }

  /** Stops a copy, and removes its data. */
  async remove(): Promise<void> {
    await this.#tasks?.stop()
    await this.coordinator.remove()
  }

  removeTemplate(): void {
    this.world.upstream.close()
    rmSync(this.coordinator.root, { recursive: true, force: true })
  }

  #startTasks(): void {
    const base = this.world.upstream.url
    Object.assign(this.coordinator.context, {
      // Hosts answer only between ticks, so a wait in real time would gain nothing.
      hostWaitTimeoutMs: 0,
      freeBytes: async () => 10 ** 15,
      dial: async ({ ip }: { readonly ip: string }) => ({
        outcome: dial(this.world.machines, ip),
        connectUs: 400,
      }),
      channels: createReleaseChannels({ base: `${base}/channels` }),
      releases: createReleaseChecksums({ base }),
    })
    this.#tasks = createTaskDriver(this.coordinator)
  }

  async #stop(): Promise<void> {
    await this.#tasks?.stop()
    await this.coordinator.stop()
  }

  /** Restarts the coordinator with a function of `restore-backup.ts`. */
  async restartWith(restart: (site: ModelSite) => Promise<unknown>): Promise<void> {
    await this.#tasks?.stop()
    await restart(this)
    this.changes += 1
    this.#startTasks()
    await this.tick()
  }

  get state(): TestCoordinator['context']['state'] {
    return this.coordinator.context.state
  }

  get now(): number {
    return this.coordinator.clock.now()
  }

  /** The folder of specs. */
  get folder(): string {
    return join(this.coordinator.root, 'specs')
  }

  siteOf(cluster: ClusterName): K3sSite {
    return {
      k3s: this.world.k3s[cluster],
      machines: this.world.machines.filter(({ site }) => site === cluster),
    }
  }

  /** Returns a cluster's members that aren't lost. */
  membersOf(cluster: ClusterName): readonly Machine[] {
    const roles = this.state.clusters.get(cluster)?.resolved.roles ?? {}
    return this.world.machines.filter(({ id, power }) => Object.hasOwn(roles, id) && power !== 'lost')
  }

  writeSpec(cluster: string, text: string): string {
    mkdirSync(this.folder, { recursive: true })
    writeFileSync(join(this.folder, `${cluster}.yaml`), text)
    return join(this.folder, `${cluster}.yaml`)
  }

  /** Throws on an internal error, which an action would otherwise take for a refusal. */
  async api(line: Parameters<typeof callApi>[1], body?: unknown): ReturnType<typeof callApi> {
    const response = await callApi(this.coordinator, line, { token: this.token, body })
    if (response.status === 500) throw new Error(`${line}: ${response.text}`)
    if (response.status < 300 && !line.startsWith('GET')) this.changes += 1
    return response
  }

  /** Runs a command, and answers its question with yes. Time passes while the command waits. */
  cli(...argv: string[]): ReturnType<typeof runCliAgainst> {
    // A restore asks for the cluster's name, and only on a terminal.
    return this.runCli(
      argv,
      argv[0] === 'restore' ? { typed: argv[1] ?? '', isTerminal: true } : { typed: 'y' },
    )
  }

  async runCli(argv: readonly string[], person: Person): ReturnType<typeof runCliAgainst> {
    this.#quietTicks = 0
    const { coordinator, token } = this
    const onSleep = (): Promise<void> => this.tick(Math.min(this.#tickMs, HOUR))
    const result = await runCliAgainst({ coordinator, token, onSleep, ...person }, argv)
    if (result.code === 0 && argv[0] !== 'status') this.changes += 1
    if (result.code === 0 && argv[1] === 'confirm' && this.restore !== null) this.restore.isConfirmed = true
    return result
  }

  /** Returns the output of a command that only reads. The ticks stay as they are, so a promise may call this. */
  async peek(...argv: string[]): Promise<string> {
    return (await runCliAgainst({ coordinator: this.coordinator, token: this.token }, argv)).out
  }

  async must(...argv: string[]): Promise<string> {
    const { code, out, err } = await this.cli(...argv)
    if (code !== 0) throw new Error(`drover ${argv.join(' ')}: ${out}${err}`)
    return out
  }

  /** Returns the causes of the alerts that were delivered and are still open. */
  async openAlerts(): Promise<readonly Summary[]> {
    const [channel] = await readNotificationChannels(this.coordinator.context.db)
    const open = channel?.notices.filter(({ isTold, goneAt }) => isTold && goneAt === null) ?? []
    // The simulation makes the coordinator's own backups less often than the coordinator expects.
    return open
      .map(({ cause }) => cause)
      .filter(({ sentence }) => !sentence.includes("isn't backing up its own state"))
  }

  async hasAlert(name: ClusterName): Promise<boolean> {
    return (await this.openAlerts()).some(({ cluster }) => cluster === name)
  }

  isWaitingForWindow(name: ClusterName): boolean {
    const waits = this.state.plans.get(name)?.waits ?? []
    return this.state.runs.get(name)?.state.kind === 'waiting' && waits.some(({ kind }) => kind === 'window')
  }

  /**
   * Returns the spec that a user would write now: with the cluster's version and size, and the site's
   * addresses.
   */
  specOf(cluster: ClusterName, choices: Pick<SpecChoices, 'change'> & Partial<SpecChoices>): string {
    const { spec } = this.state.clusters.get(cluster) ?? {}
    const version = spec?.k3s.version ?? FIRST_VERSION
    const servers = spec === undefined ? (cluster === 'home' ? 3 : 1) : desiredServerCount(spec)
    return specOf(cluster, { version, servers, lan: this.#seenLans[cluster], ...choices })
  }

  #noteSeenLans(): void {
    for (const { site, power, isLinkDown } of this.world.machines)
      if (power === 'on' && !isLinkDown) this.#seenLans[site] = this.lans[site]
  }

  get #runStates(): string {
    const runs = [...this.state.runs.values()].map(({ id, state }) => `${id} ${state.kind}`)
    // A wave that needs no run is progress too.
    return [...runs, ...[...this.state.rollouts.values()].map(({ wave }) => wave)].join()
  }

  /** Lets time pass, and then runs the machines, the reconciler and the tasks that are due once each. */
  async tick(ms = BUSY_TICK_MS): Promise<void> {
    const { coordinator, losses } = this
    const { clock, hub } = coordinator
    clock.advance(ms)
    this.#noteSeenLans()
    const progress: Progress[] = []
    await this.#shareTokens()
    for (const cluster of Object.keys(this.world.k3s) as ClusterName[])
      progress.push(
        await runMachines({
          ...this.siteOf(cluster),
          coordinator,
          allMachines: this.world.machines,
          now: this.now,
          losses,
        }),
      )
    const runs = this.#runStates
    await this.#tasks?.run()
    this.#hasOrders =
      progress.some(({ hasOrders }) => hasOrders) ||
      [...hub.sent.values()].flat().some(({ t }) => t === 'order')
    if (runs !== this.#runStates || progress.some(({ hasChanged }) => hasChanged)) this.#quietTicks = 0
    else if (this.#isQuietTick(ms)) this.#quietTicks += 1
    await this.afterTick()
  }

  /** The short ticks of background steps don't count, or time would jump over a delay that is about to end. */
  #isQuietTick(ms: number): boolean {
    return this.#quietTicks === 0 ? ms > BUSY_TICK_MS || !this.#hasOrders : ms > BUSY_TICK_MS
  }

  /** When the weekly window next opens, or null while it is open. */
  get windowOpensAt(): number | null {
    return nextWindowOpening(WINDOW, (at) => at, this.now)
  }

  get nextBackupAt(): number {
    return (Math.floor(this.now / SNAPSHOTS.everyMs) + 1) * SNAPSHOTS.everyMs
  }

  /** Whether nothing has happened for three minutes, and no step is on its way. */
  get isQuiet(): boolean {
    return this.#quietTicks > 3 && !this.#hasOrders
  }

  get #tickMs(): number {
    return this.#hasOrders ? BUSY_TICK_MS : (QUIET_TICKS_MS[this.#quietTicks] ?? Infinity)
  }

  /** Lets time pass. Idle time is skipped, but never beyond the window's opening or a scheduled backup. */
  async pass(ms: number): Promise<void> {
    const end = this.now + ms
    this.#quietTicks = 0
    while (this.now < end) {
      const untilDue = Math.min(this.windowOpensAt ?? Infinity, this.nextBackupAt) - this.now
      const length = Math.min(this.#tickMs, end - this.now, untilDue)
      await this.tick(length)
      if (length === untilDue) this.#quietTicks = 0
    }
  }

  /** Ticks until nothing has happened for some seconds. */
  async settle(): Promise<void> {
    this.#quietTicks = 0
    while (this.#quietTicks < 2) await this.tick(this.#tickMs)
  }
}
