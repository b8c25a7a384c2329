import type { Condition } from '@drover/protocol'
import { UNREACHABLE_AFTER_MS } from '@drover/protocol/summary'
import { type ClusterHealth, currentHealth } from '../../health/cluster-health.ts'
import { conditionEntriesOf, conditionMessageOf } from '../../health/conditions/responses.ts'
import type { Context } from '../../fleet/context.ts'
import { isTrue, RECONNECTING, RUN_IN_PROGRESS, UNREACHABLE } from '../../core/health/verdict.ts'
import type { ItemHealth } from '../../core/rollouts/decide.ts'
import type { Fault } from '../../core/rollouts/health-gate.ts'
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

/** Backups follow their own schedules, so these conditions say nothing about a change made minutes ago. */
const BACKUP_CONDITIONS: ReadonlySet<string> = new Set<Condition['type']>([
  'SnapshotRecent',
  'BackupRecent',
  'BackupRedundant',
  'BackupRestorable',
])

/**
 * Lists the conditions that aren't True and may stop a rollout: each host's, servers first, then the
 * cluster's.
 */
export const conditionFaultsOf = (context: Deps, current: ClusterHealth): readonly Fault[] => {
  if (current.isHealthy) return []
  const faults = conditionEntriesOf(context, current, (verdict) => !isTrue(verdict))
    .filter(({ type, mute }) => mute === undefined && !BACKUP_CONDITIONS.has(type))
    .map((entry): Fault => {
      const text = conditionMessageOf(entry, current.row.name).replace(/\.$/, '')
      return { ...entry.verdict, type: entry.type, host: entry.member?.name ?? null, text }
    })
  const byHost = Map.groupBy(faults, ({ host }) => host)
  return [...current.view.members.map(({ host }) => host), null].flatMap((host) => byHost.get(host) ?? [])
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
      hasJustConnected,
      ...boxHistoryOf(context, current),
    }
    return [item.name, { ...health, isOffline: required.every((id) => isOffline(state, id)) }] as const
  })
  return new Map(entries)
}
