import { type ClusterSpec, HOUR_MS, type Ms, type Time } from '@drover/protocol'
import type { ClusterDrills, DrillResult, RunningDrill, SignedManifest } from '@drover/protocol/backups'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { type ActiveDrill, drillStateOf } from './drill-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { backupsByCluster, locationNameOf } from './sources.ts'

const RETRY_MS = { failed: 6 * HOUR_MS, skipped: 24 * HOUR_MS, passed: Infinity } as const

/** Returns the time between a cluster's drills, or null if they are turned off. */
export const drillPeriodOf = ({ drills = { every: '7d' } }: Pick<ClusterSpec, 'drills'>): Ms | null =>
  drills === false
    ? null
    : Number.parseInt(drills.every, 10) * (drills.every.endsWith('d') ? 24 : 1) * HOUR_MS

/**
 * Returns the delay until the next drill. After a failure, a newer backup shortens the delay to an hour, but
 * no further, because backups may be frequent.
 */
const delayAfter = (last: DrillResult, newest: SignedManifest): Ms =>
  last.outcome === 'failed' && newest.manifest.id !== last.backup ? HOUR_MS : RETRY_MS[last.outcome]

/**
 * Returns when a cluster's next drill is due, or null if none will be. `backups` are the cluster's, newest
 * first.
 */
export const drillDueAt = (
  state: FleetState,
  { uid, spec }: Pick<ClusterRow, 'uid' | 'spec'>,
  { backups, now }: { readonly backups: readonly SignedManifest[]; readonly now: Time },
): Time | null => {
  const period = drillPeriodOf(spec)
  const [newest] = backups
  if (period === null || newest === undefined) return null
  const last = drillStateOf(state).records.get(uid)?.last
  // A result from the future was dated by a wrong clock.
  if (last !== undefined) return last.at > now ? now : last.at + Math.min(period, delayAfter(last, newest))
  const made = backups.map(({ manifest }) => manifest.createdAt)
  const first = Math.min(drillStateOf(state).firstBackupAt.get(uid) ?? now, ...made)
  drillStateOf(state).firstBackupAt.set(uid, first)
  return first + HOUR_MS
}

/** Names a drill, and the copy that it tests. */
export const drillSubjectOf = ({ id, source }: ActiveDrill): Omit<RunningDrill, 'progress'> => ({
  id,
  backup: source.backup.manifest.id,
  snapshot: source.snapshot.name,
  takenAt: source.snapshot.at,
  location: locationNameOf(source),
})

const progressOf = (state: FleetState, drill: ActiveDrill): string => {
  if (drill.startedAt === null) return 'waiting to start'
  const order = state.orders.get(drill.order ?? '')
  if (order === undefined) return `checking the backup from ${locationNameOf(drill.source)}`
  const detail = 'detail' in order.state && order.state.detail !== '' ? order.state.detail : 'working'
  return `${hostNameOf(state, order.host)}: ${detail}`
}

export const runningDrillView = (state: FleetState, drill: ActiveDrill): RunningDrill => ({
  ...drillSubjectOf(drill),
  progress: progressOf(state, drill),
})

/**
 * Returns a function that reads the state of a cluster's drills. Create one for a pass over all clusters,
 * because it indexes the fleet's backups once.
 */
export const createDrillReader = (state: FleetState, now: Time): ((cluster: ClusterRow) => ClusterDrills) => {
  const backups: ReadonlyMap<string, readonly SignedManifest[]> = backupsByCluster(state)
  return (cluster) => {
    const active = drillStateOf(state).active.get(cluster.uid)
    const record = drillStateOf(state).records.get(cluster.uid)
    return {
      cluster: cluster.spec.cluster,
      running: active === undefined ? null : runningDrillView(state, active),
      last: record?.last ?? null,
      lastProved: record?.lastProved ?? null,
      dueAt: drillDueAt(state, cluster, { backups: backups.get(cluster.uid) ?? [], now }),
    }
  }
}
