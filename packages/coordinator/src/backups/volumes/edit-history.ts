// What an admin can do to the backups of one claim.
import { createMessage, DroverError } from '@drover/protocol'
import { withSizeAccepted } from '../../core/volumes/shrinking.ts'
import type { Context } from '../../fleet/context.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { VOLUMES_TASK } from './volume-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { assertMayPrune } from '../targets/prune-targets.ts'
import { repositoryOf, requestPrune } from './open-repository.ts'
import { addRecord, forgetBackups, forgetClaim } from './records.ts'
import { snapshotsBeingRestored } from './volume-input.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

type Edit = { readonly claim: string; readonly by: string }

const requireHistory = (context: Context, cluster: ClusterRow, claim: string) => {
  assertMayPrune(context)
  const repository = repositoryOf(context, cluster.uid)
  if (repository?.volumes.isFetching === true)
    throw new DroverError(
      'resource.conflict',
      'the coordinator is still fetching the volume backups from their copies',
    )
  const history = repository?.volumes.backups?.get(claim)
  if (repository === null || history === undefined)
    throw new DroverError(
      'resource.unknown',
      `${claim} has no backup: see drover get volumes ${cluster.name}`,
    )
  const needed = snapshotsBeingRestored(context.state, cluster)
  if (
    !mayGoAhead(context.state, cluster.name, 'needs-no-goal') &&
    history.some(({ snapshot }) => needed.has(snapshot))
  )
    throw new DroverError(
      'resource.conflict',
      `a run is restoring ${claim}: see drover status ${cluster.name}`,
    )
  return { repository, history }
}

/** Deletes all backups of a claim, and makes a prune due. Returns their number. */
export const deleteClaimBackups = async (
  context: Context,
  cluster: ClusterRow,
  { claim, by }: Edit,
): Promise<number> => {
  const { repository, history } = requireHistory(context, cluster, claim)
  await forgetClaim(context, repository, claim)
  await requestPrune(context, cluster.uid)
  const said = createMessage('volumes.deleted', { who: by, claim })
  await context.emitEvent({ at: context.now(), cluster: cluster.name, said })
  return history.length
}

/** Accepts that a claim has shrunk, so that its full backups expire as usual, and deletes its incomplete ones. */
export const acceptClaimChange = async (context: Context, cluster: ClusterRow, { claim, by }: Edit) => {
  const { repository, history } = requireHistory(context, cluster, claim)
  const accepted = withSizeAccepted(history)
  const incomplete = history.filter(({ snapshot }) => repository.volumes.incomplete.has(snapshot))
  if (accepted === null && incomplete.length === 0) return { acceptedBytes: null, deleted: 0 }
  await forgetBackups(repository, incomplete)
  if (accepted !== null && !repository.volumes.incomplete.has(accepted.snapshot)) {
    const { file: _replaced, ...record } = accepted
    await addRecord(context, repository, record)
  }
  repository.volumes.additions += 1
  wakeTask(context.state, VOLUMES_TASK)
  const said = createMessage('volumes.accepted', { who: by, claim })
  await context.emitEvent({ at: context.now(), cluster: cluster.name, said })
  return { acceptedBytes: accepted?.bytes ?? null, deleted: incomplete.length }
}
