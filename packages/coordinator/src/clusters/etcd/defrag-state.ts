import type { Defrag } from '../../core/etcd/defrag.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** The running or last defragmentation of each cluster, by name. It is changed only after a commit. */
export const etcdDefragsOf = defineFeatureState(() => new Map<string, Defrag>())

/**
 * Returns a cluster's running or last defragmentation. Ignores a defragmentation that belongs to an earlier
 * cluster with the same name, or that began before a restore.
 */
export const defragOf = (state: FleetState, { name, uid, resolved }: ClusterRow): Defrag | undefined => {
  const defrag = etcdDefragsOf(state).get(name)
  return defrag !== undefined && defrag.uid === uid && defrag.incarnation === resolved.incarnation
    ? defrag
    : undefined
}
