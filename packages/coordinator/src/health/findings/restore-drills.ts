import { DAY_MS, type Finding, type Time } from '@drover/protocol'
import type { SignedManifest } from '@drover/protocol/backups'
import { notice, warning } from './levels.ts'
import { drillDueAt, drillPeriodOf } from '../../backups/drills/schedule.ts'
import type { DelayTimer } from './backup-delays.ts'
import type { DrillRecord } from '../../store/setting-values.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { withoutForeignHost } from '../foreign-hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { COPY_GRACE_MS } from './missing-copies.ts'
import { drillStateOf } from '../../backups/drills/drill-state.ts'
import { latenessOf } from '../../fleet/state/absences.ts'

const MAX_SKIPPED_MS = 7 * DAY_MS

type Input = {
  readonly backups: readonly SignedManifest[]
  readonly delayOf: DelayTimer
  readonly now: Time
}

/**
 * A cluster that has never been able to run a drill only gets a note, because it may be too small to run
 * drills.
 */
const findSkippedDrill = (cluster: ClusterRow, record: DrillRecord | undefined, now: Time): Finding[] => {
  const period = drillPeriodOf(cluster.spec)
  if (period === null || record?.last.outcome !== 'skipped') return []
  const args = { cluster: cluster.name, reason: record.last.reason ?? '' }
  return now - (record.lastProved?.at ?? now) > period + MAX_SKIPPED_MS
    ? [warning('finding.drill-overdue', args)]
    : [notice('finding.drill-skipped', args)]
}

/** A coordinator that was off gets some time to start the drill. */
const hasNotStarted = (state: FleetState, cluster: ClusterRow, input: Input): boolean => {
  const dueAt = drillDueAt(state, cluster, input) ?? Infinity
  return (
    latenessOf(state, cluster, { dueAt, now: input.now }) >= DAY_MS &&
    !drillStateOf(state).active.has(cluster.uid) &&
    input.delayOf('drill') >= COPY_GRACE_MS
  )
}

/**
 * Reports a restore drill that failed, is long overdue, or was skipped. A failure is reported until a later
 * drill passes.
 */
export const findDrillProblems = (state: FleetState, cluster: ClusterRow, input: Input): Finding[] => {
  const record = drillStateOf(state).records.get(cluster.uid)
  if (record?.unresolved !== undefined) {
    const { backup, location, reason } = withoutForeignHost(state, cluster, record.unresolved)
    const args = { cluster: cluster.name, backup, location, reason: reason ?? '' }
    return [warning('finding.drill-failed', args)]
  }
  if (!hasNotStarted(state, cluster, input)) return findSkippedDrill(cluster, record, input.now)
  const reason = 'it has waited for more than a day for a server to be online, or for other work to end'
  return [warning('finding.drill-overdue', { cluster: cluster.name, reason })]
}
