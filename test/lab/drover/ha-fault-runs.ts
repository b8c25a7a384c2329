import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { EtcdResponseSchema, PlanSchema, RunResponseSchema } from '@drover/protocol'
import { LEDGER_FILE } from '../../kit/k3s-double/ledger.ts'
import { stdoutOrThrow } from '../command.ts'
import type { Host } from '../host.ts'
import { until } from '../until.ts'
import { type InjectedFault, injectFault } from './inject-fault.ts'
import { readFakeK3sEvents } from './ledger.ts'
import { listResources, type Site } from './site.ts'

/** The names of the three servers in the fault injection tests. The worker in those tests is named `four`. */
export const HA_SERVERS = ['one', 'two', 'three'] as const

const example = fileURLToPath(new URL('../../../deploy/examples/ha-three.yaml', import.meta.url))

/**
 * Returns the ha-three example with explicit server names, so that a plan and its run pick the same first
 * server.
 */
export const haSpecWithServers = (servers: readonly string[]): string =>
  readFileSync(example, 'utf8')
    .replace('v1.36.2+k3s1', 'VERSION')
    .replace(/select: \{ role: server \}.*/, `names: [${servers.join(', ')}]`)
    .replace(/ +count: 3.*\n/, '')
    .replace(/ +spread: site.*\n/, '')

/**
 * Hosts by their role in a run: the server that creates or already has the cluster, the two joining servers
 * in order, and the worker.
 */
export type HostRoles = {
  readonly firstServer: Host
  readonly second: Host
  readonly third: Host
  readonly worker: Host
}

/** Reads the hosts' roles from a spec's plan. An existing server is always the first server. */
export const plannedHostRoles = async (site: Site, spec: string): Promise<HostRoles> => {
  const planned = PlanSchema.parse(JSON.parse(await site.must(['plan', '-f', spec, '-o', 'json'])))
  const lines = planned.phases.flatMap((phase) => phase.lines)
  const starts = lines.filter(
    ({ kind, host }) => (kind === 'k3s.start' || kind === 'k3s.to-etcd') && host !== 'four',
  )
  const [firstServer, second, third] = starts.map(({ host }) => site.lab.host(host))
  if (firstServer === undefined || second === undefined || third === undefined)
    throw new Error('three servers were expected to start')
  return { firstServer, second, third, worker: site.lab.host('four') }
}

const FINAL_RUN_STATES: readonly string[] = ['done', 'failed', 'asking', 'cancelled', 'superseded']

/**
 * Runs a `drover` command that starts a run, injects each fault when its step reaches the given point, and
 * returns the run's final state.
 */
export const runWithInjectedFaults = async (
  site: Site,
  command: readonly string[],
  faults: readonly InjectedFault[],
): Promise<string> => {
  const since = Date.now()
  const before = (await listResources(site, 'runs', RunResponseSchema))[0]?.id
  const commandResult = site.drover(command, { timeoutMs: 290_000 })
  try {
    await Promise.all(faults.map((fault) => injectFault(site, fault, since)))
  } catch (error) {
    const { stdout, stderr } = await commandResult
    throw new Error(`a fault wasn't injected. The command printed:\n${stdout}${stderr}`, { cause: error })
  }
  stdoutOrThrow(['drover', ...command], await commandResult)
  return until(
    'the run to end',
    async () => {
      const [run] = await listResources(site, 'runs', RunResponseSchema)
      return run !== undefined && run.id !== before && FINAL_RUN_STATES.includes(run.state) ? run.state : null
    },
    { limitMs: 280_000, saw: () => site.must(['status']) },
  )
}

/**
 * A cluster's state after a run with faults: its etcd members, and how often the fake k3s recorded
 * initialising etcd and adding a member.
 */
export type ClusterEndState = {
  readonly voters: number
  readonly healthy: number
  readonly hosts: readonly string[]
  readonly initialised: number
  readonly added: number
}

/**
 * Returns the cluster's end state once every member is healthy and the spec has nothing left to apply. It has
 * to wait because a host may have only just rebooted.
 */
export const waitForClusterEndState = async (
  site: Site,
  cluster: string,
  spec: string,
): Promise<ClusterEndState> => {
  const etcd = await until(
    'every member to be healthy',
    async () => {
      const status = EtcdResponseSchema.parse(
        JSON.parse(await site.must(['get', 'members', cluster, '-o', 'json'])),
      )
      return status.healthy === status.voters ? status : null
    },
    { limitMs: 120_000 },
  )
  const plan = (): Promise<string> => site.must(['plan', '-f', spec])
  await until(
    'the same spec to leave nothing to do',
    async () => ((await plan()).includes('Nothing to do') ? true : null),
    { everyMs: 1000, saw: plan },
  )
  const events = HA_SERVERS.flatMap((name) => readFakeK3sEvents(site.lab.host(name))).map(
    ({ event }) => event,
  )
  const count = (wanted: string): number => events.filter((event) => event === wanted).length
  return {
    voters: etcd.voters,
    healthy: etcd.healthy,
    hosts: etcd.members.flatMap(({ host }) => host ?? []).toSorted(),
    initialised: count('initialised'),
    added: count('member-added'),
  }
}

/**
 * The expected end state: three healthy etcd voters, etcd initialised `initialised` times, and two members
 * added. The last two counts are 0 with real k3s, because only the fake k3s records them.
 */
export const expectedClusterEndState = ({ k3s }: Site, initialised: number): ClusterEndState => ({
  voters: 3,
  healthy: 3,
  hosts: [...HA_SERVERS].toSorted(),
  initialised: k3s.isReal ? 0 : initialised,
  added: k3s.isReal ? 0 : 2,
})

/** Deletes the fake k3s's event log on every host. */
export const clearFakeK3sEventLogs = async ({ lab }: Site): Promise<void> => {
  for (const host of lab.hosts()) await host.must(`rm -f ${LEDGER_FILE}`)
}
