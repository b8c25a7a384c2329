import { type Condition, formatMessage } from '@drover/protocol'
import { type ApplicationProblem, REPORT_INCOMPLETE } from '@drover/protocol/health'
import { UNREACHABLE_AFTER_MS } from '@drover/protocol/summary'
import { type ClusterHealth, currentHealth } from '../../health/cluster-health.ts'
import {
  type ConditionEntry,
  conditionEntriesOf,
  conditionMessageOf,
} from '../../health/conditions/responses.ts'
import type { Context } from '../../fleet/context.ts'
import {
  isFalse,
  isTrue,
  RECONNECTING,
  RUN_IN_PROGRESS,
  UNREACHABLE,
  unknown,
} from '../../core/health/verdict.ts'
import type { ItemHealth } from '../../core/rollouts/decide.ts'
import { baselineOf, type Fault, faultOfProblem } from '../../core/rollouts/health-gate.ts'
import {
  conditionOfProblem,
  describeProblem,
  isApplicationCondition,
  isCausedByLostHost,
  isExcluded,
  wantsApplicationHealth,
} from '../../core/health/application-problems.ts'
import { applicationCoverageOf, reportedProblemsOf } from '../../fleet/state/application-problems.ts'
import type { RolloutItem } from '../../core/rollouts/rollout.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { isReconnectingAfterStart, requiredHostsOf } from './obstacles.ts'
import { isOffline } from '../../fleet/state/queries.ts'
import { awaitedChecksOf } from '../../hosts/queries/request-reports.ts'
import { mayBeSwitchedOff } from '../../core/run/absence.ts'
import { connectedSinceOf } from '../../fleet/state/absences.ts'
import { settledHealthOf } from '../../health/conditions/condition-memory.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now' | 'wallTime' | 'startedAt'>

/** A host that has just connected may still be starting k3s. */
const JUST_CONNECTED_MS = 60_000
const CHECK_TIMEOUT_MS = 120_000

/** Backups follow their own schedules, and exposure stops nothing, so these say nothing about a recent change. */
const UNRELATED_CONDITIONS: ReadonlySet<string> = new Set<Condition['type']>([
  'NetworkProtected',
  'SnapshotRecent',
  'BackupRecent',
  'BackupRedundant',
  'BackupRestorable',
])

/**
 * Lists the workloads and volumes that are down, whatever the spec says. No change makes a certificate
 * expire.
 */
const applicationProblemsOf = (
  { state }: Deps,
  { row, view }: ClusterHealth,
): readonly ApplicationProblem[] => {
  const all = reportedProblemsOf(state, { ...row, spec: { applicationHealth: {} } })
  return all.filter((one) => one.reason !== 'CertificateNotRenewed' && !isCausedByLostHost(one, all, view))
}

const isWatched = ({ row: { spec } }: ClusterHealth, problem: ApplicationProblem): boolean =>
  wantsApplicationHealth(spec) && !isExcluded(spec, problem)

const toFault = ({ row }: ClusterHealth, problem: ApplicationProblem): Fault =>
  faultOfProblem(problem, formatMessage(describeProblem(row.name, problem)))

/** Returns the baseline of the broken workloads and volumes that don't affect the cluster's health. */
export const unwatchedBaselineOf = (context: Deps, current: ClusterHealth): readonly string[] =>
  baselineOf(
    applicationProblemsOf(context, current)
      .filter((problem) => !isWatched(current, problem))
      .map((problem) => toFault(current, problem)),
  )

const CUT_REPORT = {
  ...unknown(REPORT_INCOMPLETE),
  type: 'WorkloadsAvailable',
  host: null,
  text: 'it has more broken applications than its servers can report',
} as const satisfies Fault

const applicationFaultsOf = (context: Deps, current: ClusterHealth): readonly Fault[] => {
  const problems = applicationProblemsOf(context, current).filter((problem) => isWatched(current, problem))
  if (problems.length === 0) return []
  const muted = conditionEntriesOf(context, current, () => true).flatMap(({ type, mute }) =>
    mute ? type : [],
  )
  const faults = problems
    .filter((problem) => !muted.includes(conditionOfProblem(problem)))
    .map((problem) => toFault(current, problem))
  // A condition that is False for the listed problems doesn't show that others are left out.
  const isCut =
    applicationCoverageOf(context.state, current.row) === 'cut' && !muted.includes(CUT_REPORT.type)
  return isCut ? [...faults, CUT_REPORT] : faults
}

/** An application's condition counts only while nothing is known about the workloads. */
const isSpelledOut = ({ type, verdict }: ConditionEntry): boolean =>
  isApplicationCondition(type) && (isFalse(verdict) || verdict.reason === 'WorkloadsStarting')

/**
 * Lists what may stop a rollout: the conditions of each host that aren't True, servers first, then the
 * cluster's, and then its workloads and volumes.
 */
export const conditionFaultsOf = (context: Deps, current: ClusterHealth): readonly Fault[] => {
  const applications = applicationFaultsOf(context, current)
  if (current.isHealthy) return applications
  const faults = conditionEntriesOf(context, current, (verdict) => !isTrue(verdict))
    .filter(
      (entry) => entry.mute === undefined && !UNRELATED_CONDITIONS.has(entry.type) && !isSpelledOut(entry),
    )
    .map((entry): Fault => {
      const text = conditionMessageOf(entry, current.row.name).replace(/\.$/, '')
      return { ...entry.verdict, type: entry.type, host: entry.member?.name ?? null, text }
    })
  const byHost = Map.groupBy(faults, ({ host }) => host)
  const hosts = [...current.view.members.map(({ host }) => host), null]
  return [...hosts.flatMap((host) => byHost.get(host) ?? []), ...applications]
}

/** Hosts repeat their health checks after a run. Until they answer, their results are from before the change. */
const unansweredCheckFaultsOf = ({ state, now }: Deps, { row, hosts }: ClusterHealth): readonly Fault[] =>
  now() - (state.runs.get(row.name)?.endedAt ?? 0) >= CHECK_TIMEOUT_MS
    ? []
    : hosts
        .filter(({ member }) => awaitedChecksOf(state).has(member.id))
        .map(({ member: { name: host } }) => ({
          ...RUN_IN_PROGRESS,
          type: 'health checks',
          host,
          text: `${host} hasn't repeated its health checks`,
        }))

const hostFaultsOf = ({ state, now }: Deps, { hosts }: RolloutItem): readonly Fault[] =>
  hosts
    .filter((id) => isOffline(state, id))
    .map((id) => {
      const host = hostNameOf(state, id)
      const isUnreachable = now() - (state.live.get(id)?.onlineAt ?? 0) >= UNREACHABLE_AFTER_MS
      const verdict = isUnreachable ? UNREACHABLE : RECONNECTING
      return { ...verdict, type: 'Reachable', host, text: `${host} is unreachable` }
    })

/** While hosts are still reconnecting to a new coordinator, nothing is known about their cluster. */
const excuseReconnects = (context: Deps, faults: readonly Fault[]): readonly Fault[] =>
  isReconnectingAfterStart(context) && faults.some(({ type }) => type === 'Reachable')
    ? faults.map((fault) => (fault.type === 'Reachable' ? { ...fault, status: 'Unknown' } : fault))
    : faults

const boxHistoryOf = ({ state }: Deps, current: ClusterHealth | undefined): Pick<ItemHealth, 'box'> => {
  if (current === undefined || !mayBeSwitchedOff(current.row)) return {}
  const lastSettled = settledHealthOf(state).get(current.row.uid) ?? []
  return { box: { connectedAt: connectedSinceOf(state, current.row), lastSettled } }
}

/** Returns the current health of items, by name. */
export const observeHealth = async (
  context: Deps,
  items: readonly RolloutItem[],
): Promise<ReadonlyMap<string, ItemHealth>> => {
  if (items.length === 0) return new Map()
  const { state, now } = context
  const evaluated = await currentHealth(
    context,
    items.flatMap(({ cluster }) => cluster ?? []),
  )
  const clusters = new Map(evaluated.map((current) => [current.row.name, current]))
  const entries = await mapYielding(items, (item) => {
    const current = clusters.get(item.cluster ?? '')
    const faults =
      current === undefined
        ? hostFaultsOf(context, item)
        : [...conditionFaultsOf(context, current), ...unansweredCheckFaultsOf(context, current)]
    const required = requiredHostsOf(state, item)
    const hasJustConnected = required.some(
      (id) => now() - (state.live.get(id)?.onlineAt ?? 0) < JUST_CONNECTED_MS,
    )
    const health = {
      faults: excuseReconnects(context, faults),
      unwatched: current === undefined ? [] : unwatchedBaselineOf(context, current),
      hasJustConnected,
      ...boxHistoryOf(context, current),
    }
    return [item.name, { ...health, isOffline: required.every((id) => isOffline(state, id)) }] as const
  })
  return new Map(entries)
}
