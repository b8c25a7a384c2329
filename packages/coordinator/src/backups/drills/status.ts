import type { Time } from '@drover/protocol'
import type { ClusterDrills, RunningDrill, SignedManifest } from '@drover/protocol/backups'
import type { ActiveDrill } from '../../fleet/state/drills.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { drillDueAt } from './schedule.ts'
import { backupsByCluster, locationNameOf } from './sources.ts'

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
    const [active, record] = [state.drills.active.get(cluster.uid), state.drills.records.get(cluster.uid)]
    return {
      cluster: cluster.spec.cluster,
      running: active === undefined ? null : runningDrillView(state, active),
      last: record?.last ?? null,
      lastProved: record?.lastProved ?? null,
      dueAt: drillDueAt(state, cluster, { backups: backups.get(cluster.uid) ?? [], now }),
    }
  }
}
