// The only reasons for which upkeep may wait. Each is judged by the machines and by what people have done, belongs
// to this very upkeep, and has an end. A goal that has stopped is none of them.
import { type Order, type Plan, STEPS, type StepClass, toTypedOrder } from '@drover/protocol'
import { appliedRevisionOf } from '../../../packages/coordinator/src/fleet/state/applied-revisions.ts'
import { readPlan } from '../../../packages/coordinator/src/store/plans.ts'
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

/** The status must have a finding with one of these codes, or be about this run. */
export type Hold = { readonly name: string; readonly codes: readonly string[]; readonly run?: string }

type Evidence = Case & {
  /** The cluster's runs, newest first. */
  readonly runs: readonly RunRow[]
  /** The newest run whose plan has this very upkeep, unless that is done. */
  readonly own: RunRow | undefined
}

type Excuse = {
  /** Returns the run that holds the upkeep, or whether something else does. */
  readonly applies: (evidence: Evidence) => RunRow | boolean | undefined
  /** Other findings than the upkeep's own that may show it. */
  readonly codes?: readonly string[]
}

/** Returns all that holds some upkeep. */
export const findHolds = async (one: Case): Promise<readonly Hold[]> => {
  const runs = await readRuns(one.site.coordinator.context.db, { cluster: one.cluster })
  const evidence = { ...one, runs, own: await findOwnRun(one, runs) }
  return Object.entries(EXCUSES[one.due.kind]).flatMap(([name, { applies, codes = [] }]) => {
    const found = applies(evidence) ?? false
    if (found === false) return []
    return { name, codes: [...BLOCKED[one.due.kind], ...codes], ...(found !== true && { run: found.id }) }
  })
}

/** The findings that say why some upkeep doesn't happen. */
const BLOCKED: Readonly<Record<Due['kind'], readonly string[]>> = {
  'address-move': ['finding.move-waits', 'finding.move-refused', 'finding.address-move-unfinished'],
  repair: ['finding.repair-blocked', 'finding.repair-unfinished'],
  renewal: ['finding.renewal-blocked'],
  'snapshot-backup': [],
  'claim-backup': [],
}

const findOwnRun = async ({ site, due }: Case, runs: readonly RunRow[]): Promise<RunRow | undefined> => {
  const hasIt = ({ resolved }: Plan): boolean =>
    due.machines.some(({ id, ip }) =>
      due.kind === 'repair' ? resolved.lost?.[id] !== undefined : resolved.node[id]?.ip === ip,
    )
  const run = runs.find(
    ({ kind, state }) => ['spec', 'upkeep', 'recover'].includes(kind) && state.kind !== 'superseded',
  )
  const isOwn =
    run !== undefined && isUnfinished(run) && hasIt(await readPlan(site.coordinator.context.db, run.planId))
  return isOwn ? run : undefined
}

const isUnfinished = ({ state }: RunRow): boolean => state.kind !== 'done' && state.kind !== 'superseded'

const isByPerson = ({ origin }: RunRow): boolean => /^(?:user|rollout)/.test(origin)

const isExclusive = ({ state }: ModelSite, { kind, cluster, endedAt }: RunRow): boolean =>
  kind === 'rotate'
    ? [...state.requests.values()].some(
        (one) => one.cluster === cluster && one.kind === 'rotate' && one.params.what === 'ca',
      )
    : (kind === 'restore' || kind === 'shutdown') && endedAt === null

const isHarmless = (order: Order): boolean => {
  const typed = toTypedOrder(order)
  if (typed === null || typed.kind === 'k3s.start') return false
  const classOf = STEPS[typed.kind].class as (params: unknown) => StepClass
  return ['observe', 'prepare'].includes(classOf(typed.params))
}

/** These hold whatever restarts k3s, but no backup. */
const OF_RESTARTS: Readonly<Record<string, Excuse>> = {
  'a restore of the database, until a person confirms it': {
    applies: ({ site }) => site.restore?.isConfirmed === false,
    codes: ['finding.restore-unconfirmed'],
  },
  'an exclusive run, until it ends': {
    applies: ({ site, runs }) => runs.find((run) => isUnfinished(run) && isExclusive(site, run)),
  },
}

const OF_RUNS: Readonly<Record<string, Excuse>> = {
  ...OF_RESTARTS,
  'a spec that the restored database lacks, until a person applies one': {
    applies: ({ site, cluster, runs }) => {
      const stored = site.state.clusters.get(cluster)
      const isLost = ({ applied }: Machine): boolean =>
        applied !== undefined &&
        applied.revision?.digest !== (stored && appliedRevisionOf(stored).digest) &&
        !runs.some(({ id }) => id === applied.run)
      const restoredAt = site.restore?.at ?? -Infinity
      const isApplied = runs.some(
        (run) => run.kind === 'spec' && isByPerson(run) && run.startedAt > restoredAt,
      )
      return site.restore !== null && !isApplied && site.membersOf(cluster).some(isLost)
    },
    codes: ['finding.revision-unknown'],
  },
  'its own run, which a person has stopped': {
    applies: ({ own }) => (own?.state.kind === 'cancelled' || own?.state.kind === 'paused') && own,
  },
  // A policy's run must repeat a harmless step within an hour.
  "its own run's failed step": {
    applies: ({ site, cluster, own }) =>
      site.siteOf(cluster).machines.some(({ failed }) => {
        if (own === undefined || failed?.order.run !== own.id) return false
        return isByPerson(own) || !isHarmless(failed.order) || site.now - failed.at <= HOUR
      }) && own,
  },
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

const EXCUSES: Readonly<Record<Due['kind'], Readonly<Record<string, Excuse>>>> = {
  'address-move': {
    ...OF_RUNS,
    'a new network, until a person applies the spec': {
      applies: ({ due, own }) =>
        own === undefined &&
        due.machines.some(({ ip, lastWorkingIp }) => networkOf(ip) !== networkOf(lastWorkingIp)),
      codes: ['finding.address-gone', 'finding.cluster-moved'],
    },
    'three moves within a day': {
      applies: ({ site, runs }) => countWithinDay(runs, 'follow-addresses', site.now) >= 3,
    },
    "its own host's bad option": {
      applies: ({ site, cluster, due }) =>
        due.machines.some(({ startedChange }) => site.world.k3s[cluster].badChanges.has(startedChange)),
    },
  },
  repair: {
    // Only the successor is left for the status to name.
    'its own run, which a person has cancelled after the dead server had left': {
      applies: ({ site, cluster, due, own }) =>
        own?.state.kind === 'cancelled' && !site.world.k3s[cluster].members.has(due.machines[0].name),
      codes: ['finding.server-down', 'finding.server-stopped'],
    },
    ...OF_RUNS,
    'a restored database that lacks the dead server': {
      applies: ({ site, cluster, due: { machines } }) =>
        site.restore !== null &&
        site.world.k3s[cluster].members.has(machines[0].name) &&
        site.state.clusters.get(cluster)?.resolved.roles[machines[0].id] === undefined,
      codes: ['finding.stray-member', 'finding.fewer-servers', 'finding.server-down'],
    },
    "its own host's unanswered step, until that run ends": {
      applies: ({ runs, due: { machines } }) =>
        runs.find((run) => run.endedAt === null && hasUnansweredStep(run, machines[0])),
    },
    "its own host's poweroff, until that is turned on": {
      applies: ({ due: { machines } }) =>
        [...machines[0].running.values()].some(({ order }) => 'powerOff' in (order.params as object)),
      codes: ['finding.server-down'],
    },
    'the lack of a spare': {
      applies: ({ site, cluster, due }) =>
        !site.siteOf(cluster).machines.some((one) => isSpareFor(site, due.machines[0], one)),
      codes: ['finding.fewer-servers'],
    },
    'a second unreachable server': {
      applies: ({ site, cluster }) => {
        const { roles = {}, lost = {} } = site.state.clusters.get(cluster)?.resolved ?? {}
        const servers = site
          .siteOf(cluster)
          .machines.filter(({ id }) => roles[id] === 'server' && !(id in lost))
        return servers.filter((one) => !isConnected(one)).length > 1
      },
    },
    "the loss of its own run's new server, until that run is a day old": {
      applies: ({ site, cluster, own }) => {
        const { roles = {}, lost = {} } = site.state.clusters.get(cluster)?.resolved ?? {}
        const isGone = (one: Machine): boolean =>
          roles[one.id] === 'server' && !(one.id in lost) && !isConnected(one)
        return (
          own !== undefined &&
          site.now - own.startedAt < DAY &&
          site.siteOf(cluster).machines.some(isGone) &&
          own
        )
      },
    },
    'a repair within the last day': {
      applies: ({ site, runs, since }) =>
        countWithinDay(
          runs.filter(({ startedAt }) => startedAt < since),
          'repair',
          site.now,
        ) > 0,
    },
  },
  renewal: {
    ...OF_RESTARTS,
    "its own host's unfinished change": {
      applies: ({ due }) => due.machines.every(({ facts }) => facts.k3s?.current === false),
    },
  },
  'snapshot-backup': {},
  'claim-backup': {
    "its own claim's move or restore, until that ends": {
      applies: ({ runs }) => runs.find(({ kind, endedAt }) => kind === 'restore-volumes' && endedAt === null),
    },
  },
}
