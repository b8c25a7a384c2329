import { formatMessage, type Message, createMessage, type RequestParams } from '@drover/protocol'
import { isVolumeMove } from '../../core/planner/restore/restore-volumes.ts'
import type { CommitDeps, Context, PlanningDeps } from '../../fleet/context.ts'
import { DELETE_BACKUPS_TASK, queueBackupDeletions } from '../../backups/snapshots/deletion-queue.ts'
import type { RunCompletion } from '../../core/reconciler/decide-round.ts'
import { defaultPostRestoreName } from '../../core/planner/requests.ts'
import { ROTATION_KINDS } from '../../core/planner/rotation/index.ts'
import type { Changes } from '../../store/changes.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import { memberIdsIn, openRequests } from '../../fleet/state/queries.ts'
import { requestInventoryRefresh } from '../../hosts/queries/request-reports.ts'
import { closeRequest, type ClosedRequest } from '../../store/requests.ts'
import { describeOsUpdateOutcome } from '../maintenance/plan-os-update.ts'
import { formatNameList } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'

type Deps = CommitDeps &
  PlanningDeps &
  Pick<Context, 'backups' | 'uploads' | 'hostWaitTimeoutMs' | 'hub' | 'withLock'>

/**
 * Returns the requests that end with a run: those that it executed and, if the cluster was deleted, all
 * others.
 */
export const requestsClosedByRun = (
  { state }: Deps,
  cluster: string,
  { served, resolved }: RunCompletion,
): readonly ClosedRequest[] =>
  openRequests(state, cluster).flatMap((row) => {
    if (served.includes(row.id)) return [closeRequest(row, { state: 'done', message: null, answer: null })]
    const message = 'the cluster has been deleted'
    return resolved === null ? [closeRequest(row, { state: 'withdrawn', message, answer: null })] : []
  })

/** Queues the backups of deleted snapshots for removal, in the commit that closes their requests. */
export const queueBackupsOfDeletedSnapshots = (
  context: Deps,
  cluster: string,
  served: readonly ClosedRequest[],
): Promise<Changes> =>
  queueBackupDeletions(
    context,
    cluster,
    served.flatMap((one) =>
      one.kind === 'delete-snapshot' && one.state === 'done' ? [one.params.snapshot] : [],
    ),
  )

/**
 * Starts the follow-up to a closed request: rereads the certificates after a rotation, or removes a deleted
 * snapshot's backup.
 */
export const followUpOnRequest = async (
  context: Deps,
  { cluster, kind, state }: ClosedRequest,
): Promise<void> => {
  const { roles = {} } = context.state.clusters.get(cluster)?.resolved ?? {}
  if (kind === 'delete-snapshot') wakeTask(context.state, DELETE_BACKUPS_TASK)
  if (kind === 'rotate' && state === 'done') await requestInventoryRefresh(context, memberIdsIn(roles))
}

const describeVolumeOutcome = (cluster: string, params: RequestParams<'restore-volumes'>): Message => {
  const { namespace, snapshot = '' } = params.objects ?? {}
  if (namespace !== undefined) return createMessage('namespace.restored', { cluster, namespace, snapshot })
  return createMessage(isVolumeMove(params) ? 'volumes.moved' : 'volumes.restored', {
    cluster,
    claims: formatNameList(params.volumes.map(({ claim }) => claimNameOf(claim))),
  })
}

/** Returns the event messages for a completed request. */
export const requestOutcomeMessages = (context: Deps, request: ClosedRequest): readonly Message[] => {
  const { cluster, kind, state, params } = request
  if (state !== 'done') return []
  if (request.kind === 'os-update') return describeOsUpdateOutcome(context.state, cluster, request)
  if (kind === 'restore-volumes') return [describeVolumeOutcome(cluster, params)]
  if (kind === 'delete-cluster')
    return [createMessage(params.release === true ? 'cluster.released' : 'cluster.deleted', { cluster })]
  if (kind === 'rotate') {
    const what = formatMessage(createMessage(ROTATION_KINDS[params.what].name))
    return [createMessage('cluster.rotated', { cluster, what })]
  }
  return kind === 'restore' ? restoreSummary(context, cluster, params.snapshot) : []
}

/** Reports the number of objects in the restored snapshot and in the first snapshot after the restore. */
const restoreSummary = ({ state }: Deps, cluster: string, snapshot: string): readonly Message[] => {
  const row = state.clusters.get(cluster)
  if (row === undefined) return []
  const { seed, incarnation } = row.resolved
  const snapshots = reportedSnapshotsOf(state, row)
    .toSorted((a, b) => Number(b.host === seed) - Number(a.host === seed))
    .map(({ snapshot }) => snapshot)
  const first = defaultPostRestoreName(incarnation)
  const was = snapshots.find(({ name }) => name === snapshot)
  const now = snapshots.find(({ name, opens }) => opens && (name === first || name.startsWith(`${first}-`)))
  return [
    createMessage('cluster.restored', {
      cluster,
      snapshot,
      was: was?.objects ?? '?',
      now: now?.objects ?? '?',
    }),
  ]
}
