import { showRequest } from '../loop/requests.ts'
import { askRestore, askSnapshot, askSnapshotDeletion } from '../loop/snapshot-requests.ts'
import { showRestorePoints } from '../show/restore-points.ts'
import { showSnapshots } from '../show/snapshots.ts'
import { findEarlierCopy } from '../world/find-copy.ts'
import { foundCluster, shownForecast } from './found.ts'
import type { Handlers } from './types.ts'
import { refuseOnto } from './within.ts'

/** Handlers for snapshots: list, list restore points, take, delete and restore. */
export const snapshots: Handlers<'snapshot'> = {
  'snapshot.list': async ({ world }) => showSnapshots(world),

  'snapshot.points': async (context, { params }) =>
    showRestorePoints(context, foundCluster(context, params.name)),

  'snapshot.take': async (context, { params, principal }) =>
    showRequest(await askSnapshot(context, foundCluster(context, params.name), principal.name)),

  'snapshot.delete': async (context, { params: { name, snapshot }, principal }) => {
    const about = { snapshot, by: principal.name }
    return shownForecast(context, await askSnapshotDeletion(context, foundCluster(context, name), about))
  },

  'snapshot.restore': async (context, { params, body, principal }) => {
    refuseOnto(principal, body.onto)
    const earlier = findEarlierCopy(context.world, principal, { cluster: params.name, name: body.snapshot })
    const about = { ...body, earlier, by: principal.name }
    return shownForecast(context, await askRestore(context, foundCluster(context, params.name), about))
  },
}
