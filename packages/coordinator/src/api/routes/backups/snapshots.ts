import { requestSnapshot, toRequestResponse } from '../../../clusters/requests/requests.ts'
import { planSnapshotRestore, planSnapshotDeletion } from '../../../clusters/snapshots/snapshot-requests.ts'
import { withoutQueuedBackups } from '../../../backups/snapshots/deletion-queue.ts'
import { restorePointsView } from '../../views/restore-points.ts'
import { snapshotsView } from '../../views/snapshots.ts'
import { findEarlierClusterBackup } from '../../../backups/snapshots/find-backup.ts'
import { requireCluster, planResponse } from '../helpers/lookups.ts'
import type { Handlers } from '../../types.ts'
import { rejectScopedRestoreOnto } from '../../middleware/cluster-scope.ts'
import { scheduledJobsView } from '../../../health/status/scheduled-jobs.ts'

/** Handlers for snapshots, and for the scheduled jobs that take them. */
export const snapshotHandlers: Handlers<'snapshot' | 'firing'> = {
  'snapshot.list': (context, { query }) =>
    withoutQueuedBackups(context, snapshotsView(context.state, query.cluster)),

  'snapshot.points': async (context, { params }) =>
    restorePointsView(context, requireCluster(context, params.name)),

  'snapshot.take': async (context, { params, principal }) =>
    toRequestResponse(await requestSnapshot(context, requireCluster(context, params.name), principal.name)),

  'snapshot.delete': async (context, { params: { name, snapshot }, principal }) => {
    const options = { snapshot, by: principal.name }
    return planResponse(context, await planSnapshotDeletion(context, requireCluster(context, name), options))
  },

  'snapshot.restore': async (context, { params, body, principal, ip }) => {
    rejectScopedRestoreOnto(principal, body.onto)
    const earlier = findEarlierClusterBackup(context.state, principal, {
      cluster: params.name,
      name: body.snapshot,
    })
    const options = { ...body, earlier, by: principal.name, from: ip }
    return planResponse(
      context,
      await planSnapshotRestore(context, requireCluster(context, params.name), options),
    )
  },

  /** Lists the hosts' past and upcoming scheduled jobs. */
  'firing.list': async ({ state, wallTime }) => scheduledJobsView(state, wallTime()),
}
