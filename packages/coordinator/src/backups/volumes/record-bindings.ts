// Stores the volume that each claim uses. `core/volumes/bindings.ts` says why.
import { isDeepStrictEqual } from 'node:util'
import { isRunOver } from '../../core/run/run.ts'
import { observeBindings } from '../../core/volumes/bindings.ts'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps } from '../../fleet/context.ts'
import { outdatedClaimsOf } from '../../fleet/state/served-data.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { volumesOf } from './volume-state.ts'

/** Until a restore is done, also if it has stopped, the cluster may report the snapshot's volumes. */
export const mayRecordBindings = ({ state }: Pick<ChangeDeps, 'state'>, cluster: ClusterRow): boolean => {
  const run = state.runs.get(cluster.name)
  if (outdatedClaimsOf(state, state.clusters.get(cluster.name) ?? cluster).length > 0) return false
  return run?.kind !== 'restore' || isRunOver(run)
}

/** Call it after a reading that began while `mayRecordBindings` held. */
export const recordBindings = async (context: ChangeDeps, cluster: ClusterRow): Promise<void> => {
  const volumes = volumesOf(context.state, cluster)
  const bindings = observeBindings(volumes.bindings, [...(volumes.claims?.values() ?? [])], context.now())
  if (isDeepStrictEqual(bindings, volumes.bindings)) return
  await context.withLock(async () => {
    if (!mayRecordBindings(context, cluster)) return
    await commit(context, { settings: [{ key: `volume-bindings/${cluster.uid}`, value: bindings }] })
    volumes.bindings = bindings
  })
}
