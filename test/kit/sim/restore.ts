import { planSnapshotRestore } from '../../../packages/coordinator/src/clusters/snapshots/snapshot-requests.ts'
import type { ClusterRow } from '../../../packages/coordinator/src/store/clusters.ts'
import { openRequests } from '../../../packages/coordinator/src/fleet/state/queries.ts'
import type { FleetState } from '../../../packages/coordinator/src/fleet/state/fleet-state.ts'
import type { SimCoordinator } from './coordinator.ts'
import { tryApprove } from './try-approve.ts'
import type { SimOperator } from './operator-state.ts'
import type { SimEnvironment } from './site.ts'
import type { Simulation } from './simulation.ts'
import { requestSnapshot } from '../../../packages/coordinator/src/clusters/requests/requests.ts'

/** The key of an object that is created after the snapshot, so a restore must remove it. */
export const POST_SNAPSHOT_OBJECT = '/registry/configmaps/default/later'

const addPostSnapshotObject = ({ stores }: Simulation): void => {
  const store = stores.findLast(({ saved }) => saved)
  if (store?.objects.includes(POST_SNAPSHOT_OBJECT) === false)
    store.objects = [...store.objects, POST_SNAPSHOT_OBJECT]
}

/** Takes a snapshot on the first call, and approves restoring the cluster from it on a later call. */
export const snapshotAndRestore = async (
  site: SimEnvironment,
  operator: SimOperator,
  coordinator: SimCoordinator,
): Promise<void> => {
  const { context } = coordinator
  const cluster = context.state.clusters.get('home')
  if (cluster === undefined || openRequests(context.state, 'home').some(({ kind }) => kind === 'snapshot'))
    return
  if (operator.last === 'not yet') {
    await coordinator.runIfAlive(() => requestSnapshot(context, cluster, 'somebody'))
    operator.last = 'begun'
    return
  }
  addPostSnapshotObject(site.state)
  if (
    !(await tryApprove(coordinator, () =>
      planSnapshotRestore(context, cluster, { snapshot: null, by: 'somebody' }),
    ))
  )
    return
  operator.last = 'approved'
  site.state.note('the way back to a snapshot is approved')
}

/** True if the approved restore is stored in the cluster's config. */
export const isRestoreStored = (_world: FleetState, { resolved }: ClusterRow): boolean =>
  resolved.incarnation > 1
