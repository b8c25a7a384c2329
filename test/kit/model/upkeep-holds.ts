// The only reasons for which upkeep may wait. A goal that has stopped is none of them.
import { compareK3sVersions, type Order, STEPS, type StepClass, toTypedOrder } from '@drover/protocol'
import { isDbRestoreUnconfirmed } from '../../../packages/coordinator/src/fleet/state/recovery.ts'
import { readRuns, type RunRow } from '../../../packages/coordinator/src/store/runs.ts'
import { isConnected, type Machine } from './machine.ts'
import type { ModelSite } from './site.ts'
import { type ClusterName, DAY, HOUR } from './specs.ts'
import type { Due } from './upkeep-due.ts'

export type Case = {
  readonly site: ModelSite
  readonly cluster: ClusterName
  readonly due: Due
  /** When it became due. */
  readonly since: number
}

/** `runs` are the cluster's, newest first. */
type Holds = Readonly<Record<string, (one: Case & { readonly runs: readonly RunRow[] }) => boolean>>

const isUnfinished = ({ state }: RunRow): boolean => state.kind !== 'done' && state.kind !== 'superseded'

const isStoppedByPerson = ({ state }: RunRow): boolean =>
  state.kind === 'cancelled' || state.kind === 'paused'

const isExclusive = ({ state }: ModelSite, { kind, cluster, endedAt }: RunRow): boolean =>
  kind === 'rotate'
    ? [...state.requests.values()].some(
        (one) => one.cluster === cluster && one.kind === 'rotate' && one.params.what === 'ca',
      )
    : kind === 'restore' || (kind === 'shutdown' && endedAt === null)

/** A server gets the cluster's tokens, so only a person's plan records one that a restored database lacks. */
const hasUnrecordedMember = (site: ModelSite, cluster: ClusterName): boolean => {
  const { k3s, machines } = site.siteOf(cluster)
  const { roles = {} } = site.state.clusters.get(cluster)?.resolved ?? {}
  return machines.some(({ id, name, power }) => power === 'on' && k3s.members.has(name) && !(id in roles))
}

const OF_ALL: Holds = {
  'a restored database': ({ site, cluster }) =>
    isDbRestoreUnconfirmed(site.state) ||
    hasUnrecordedMember(site, cluster) ||
    (site.state.clusters.get(cluster)?.resolved.incarnation ?? 0) < site.world.k3s[cluster].incarnation ||
    site
      .siteOf(cluster)
      .machines.some(({ id, power, facts }) => power !== 'lost' && facts.k3s && !site.state.hosts.has(id)),
  'an exclusive run': ({ site, cluster }) =>
    [site.state.runs.get(cluster), site.state.specRuns.get(cluster)].some(
      (run) => run !== undefined && isUnfinished(run) && isExclusive(site, run),
    ),
}

/** Steps fail at random only when they begin, and only those of runs. */
const lastFailedOrderOf = ({ ledger, failedAt }: Machine): Order | undefined =>
  ledger.findLast(({ run, createdAt }) => run !== null && createdAt <= failedAt)

const isHarmless = (order: Order): boolean => {
  const typed = toTypedOrder(order)
  if (typed === null || typed.kind === 'k3s.start') return false
  const classOf = STEPS[typed.kind].class as (params: unknown) => StepClass
  return ['observe', 'prepare'].includes(classOf(typed.params))
}

/** The runs that move or replace hosts. */
const UPKEEP_KINDS: readonly RunRow['kind'][] = ['spec', 'upkeep', 'recover']

/**
 * A failed step excuses upkeep only while the step's run is unfinished. If a policy has started that run and
 * the step is harmless, it must be repeated within an hour.
 */
const hasFailedForUpkeep: Holds[string] = ({ site, cluster, since, runs }) =>
  site.siteOf(cluster).machines.some((machine) => {
    const order = machine.failedAt >= since ? lastFailedOrderOf(machine) : undefined
    const run = runs.find(({ id }) => id === order?.run)
    if (order === undefined || run === undefined) return false
    if (!UPKEEP_KINDS.includes(run.kind) || !isUnfinished(run)) return false
    const mustRepeat = ['repair', 'follow-addresses'].includes(run.origin) && isHarmless(order)
    return !mustRepeat || site.now - machine.failedAt <= HOUR
  })

/** A person's apply begins with the upkeep that is due. */
const OF_RUNS: Holds = {
  'its own run, which a person has stopped': ({ runs, since }) =>
    runs.some((run) => run.startedAt >= since && isStoppedByPerson(run)),
  'its own failing steps': hasFailedForUpkeep,
}

const networkOf = (ip: string | null): string | undefined => ip?.replace(/\.\d+$/, '')

const countWithinDay = (runs: readonly RunRow[], origin: string, now: number): number =>
  runs.filter((run) => run.origin === origin && now - run.startedAt < DAY).length

const isSpareFor = ({ state, world }: ModelSite, dead: Machine, machine: Machine): boolean =>
  isConnected(machine) &&
  !machine.isPartitioned &&
  state.hosts.get(machine.id)?.labels['role'] === 'server' &&
  machine.facts.k3s?.wasActive !== true &&
  !world.k3s[dead.site].members.has(machine.name) &&
  networkOf(machine.ip) === networkOf(dead.ip)

/** A host may stay away because of such a step, so only a person gives it up. */
const RISKY_STEP = /^(?:host\.reboot|packages\.upgrade|k3s\.(?:start|rotate|to-etcd))@/

const hasUnansweredStep = (run: RunRow, { id }: Machine): boolean =>
  Object.entries(run.attempts).some(
    ([key, { done, failed }]) => RISKY_STEP.test(key) && key.includes(id) && done + failed === 0,
  )

const isOffOnPurpose = ({ ledger, running }: Machine): boolean =>
  [...running.values()].some(({ order }) => order.kind === 'host.reboot') ||
  ledger.at(-1)?.kind === 'host.reboot'

const HOLDS: Readonly<Record<Due['kind'], Holds>> = {
  'address-move': {
    'its own approved move, which a person has cancelled': ({ site, cluster, due, runs }) =>
      runs[0]?.state.kind === 'cancelled' &&
      due.machines.every(({ id, ip }) => site.state.clusters.get(cluster)?.resolved.node[id]?.ip === ip),
    ...OF_RUNS,
    'a new network': ({ due }) =>
      due.machines.some(({ ip, lastWorkingIp }) => networkOf(ip) !== networkOf(lastWorkingIp)),
    'three moves within a day': ({ site, runs }) => countWithinDay(runs, 'follow-addresses', site.now) >= 3,
    "its own host's bad option": ({ site, cluster, due }) =>
      due.machines.some(({ startedChange }) => site.world.k3s[cluster].badChanges.has(startedChange)),
  },
  repair: {
    'a restored database that lacks the dead server': ({ site, cluster, due: { machines } }) =>
      site.world.k3s[cluster].members.has(machines[0].name) &&
      site.state.clusters.get(cluster)?.resolved.roles[machines[0].id] === undefined,
    // The spare would need a k3s that no approval in this database names.
    'a restored database that lacks an upgrade': ({ site, cluster }) => {
      const approved = site.state.clusters.get(cluster)?.spec.k3s.version ?? ''
      const isAhead = ({ facts: { k3s } }: Machine): boolean =>
        k3s?.role === 'server' && compareK3sVersions(k3s.runs ?? approved, approved) > 0
      return site.state.specRuns.get(cluster)?.state.kind === 'done' && site.membersOf(cluster).some(isAhead)
    },
    ...OF_RUNS,
    "its own host's unfinished step": ({ runs, due: { machines } }) =>
      isOffOnPurpose(machines[0]) ||
      runs.some((run) => isUnfinished(run) && hasUnansweredStep(run, machines[0])),
    'the lack of a spare': ({ site, cluster, due }) =>
      !site.siteOf(cluster).machines.some((one) => isSpareFor(site, due.machines[0], one)),
    'a second unreachable server': ({ site, cluster }) => {
      const { roles = {}, lost = {} } = site.state.clusters.get(cluster)?.resolved ?? {}
      const servers = site
        .siteOf(cluster)
        .machines.filter(({ id }) => roles[id] === 'server' && !(id in lost))
      return servers.filter((one) => !isConnected(one)).length > 1
    },
    "the spare's download": ({ site, cluster }) => site.world.k3s[cluster].obstacles.has('downloads'),
    'a repair within the last day': ({ site, runs, since }) =>
      countWithinDay(
        runs.filter(({ startedAt }) => startedAt < since),
        'repair',
        site.now,
      ) > 0,
  },
  renewal: {
    "its own host's unfinished change": ({ due }) =>
      due.machines.every(({ facts }) => facts.k3s?.current === false),
  },
  'snapshot-backup': {},
  'claim-backup': {
    "its own claim's move": ({ site, cluster, runs }) =>
      site.world.k3s[cluster].volume.isStopped ||
      runs.some(({ kind, endedAt }) => kind === 'restore-volumes' && endedAt === null),
  },
}

/** The status must give these as the reason, unless a run has begun the upkeep and has stopped. */
export const POLICY_LIMITS = [
  'its own approved move, which a person has cancelled',
  'three moves within a day',
  'a restored database that lacks an upgrade',
  'the lack of a spare',
  'a second unreachable server',
  'a repair within the last day',
]

/** Returns what holds some upkeep, or null. */
export const findHold = async (one: Case): Promise<string | null> => {
  const runs = await readRuns(one.site.coordinator.context.db, { cluster: one.cluster })
  const holds = Object.entries({ ...OF_ALL, ...HOLDS[one.due.kind] })
  return holds.find(([, isSo]) => isSo({ ...one, runs }))?.[0] ?? null
}
