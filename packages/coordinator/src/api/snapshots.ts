import { showRequest } from '../loop/requests.ts'
import { askRestore, askSnapshot, askSnapshotDeletion } from '../loop/snapshot-requests.ts'
import { showRestorePoints } from '../show/restore-points.ts'
import { showSnapshots } from '../show/snapshots.ts'
import { foundCluster, shownForecast } from './found.ts'
import type { Handlers } from './types.ts'

/** Snapshots: list, take, delete, restore. */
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
    const about = { ...body, by: principal.name }
    return shownForecast(context, await askRestore(context, foundCluster(context, params.name), about))
  },
}
