import { type HostId, render, type Said, say } from '@drover/protocol'
import type { Context } from '../context.ts'
import { DELETE_TASK, queueCopyDeletions } from '../copies/delete-copies.ts'
import type { RoundEnd } from '../core/loop/decide-round.ts'
import { firstName } from '../core/planner/requests.ts'
import { ROTATION_KINDS } from '../core/planner/rotations/index.ts'
import type { Changes } from '../store/changes.ts'
import { wakeTask } from '../world/tasks.ts'
import { toldSnapshots } from '../world/told-snapshots.ts'
import { openRequests } from '../world/world.ts'
import { askToLook } from './look-again.ts'
import { closed, type ClosedRequest } from './requests.ts'

/**
 * Returns the requests that end with a run: those that it executed and, if the cluster was deleted, all
 * others.
 */
export const servedBy = (
  { world }: Context,
  cluster: string,
  { served, settled }: RoundEnd,
): readonly ClosedRequest[] =>
  openRequests(world, cluster).flatMap((row) => {
    if (served.includes(row.id)) return [closed(row, { state: 'done', message: null, answer: null })]
    const message = 'the cluster has been deleted'
    return settled === null ? [closed(row, { state: 'withdrawn', message, answer: null })] : []
  })

/** Queues the backups of deleted snapshots for removal, in the commit that closes their requests. */
export const copyDeletionsOf = (
  context: Context,
  cluster: string,
  served: readonly ClosedRequest[],
): Promise<Changes> =>
  queueCopyDeletions(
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
export const lookAfter = async (context: Context, { cluster, kind, state }: ClosedRequest): Promise<void> => {
  const { roles = {} } = context.world.clusters.get(cluster)?.settled ?? {}
  if (kind === 'delete-snapshot') wakeTask(context.world, DELETE_TASK)
  if (kind === 'rotate' && state === 'done') await askToLook(context, Object.keys(roles) as HostId[])
}

/** Returns the event messages for a completed request. */
export const outcomeOf = (context: Context, request: ClosedRequest): readonly Said[] => {
  const { cluster, kind, state, params } = request
  if (state !== 'done') return []
  if (kind === 'delete-cluster')
    return [say(params.release === true ? 'cluster.released' : 'cluster.deleted', { cluster })]
  if (kind === 'rotate')
    return [say('cluster.rotated', { cluster, what: render(say(ROTATION_KINDS[params.what].name)) })]
  return kind === 'restore' ? restored(context, cluster, params.snapshot) : []
}

/** Reports the number of objects in the restored snapshot and in the first snapshot after the restore. */
const restored = ({ world }: Context, cluster: string, snapshot: string): readonly Said[] => {
  const row = world.clusters.get(cluster)
  if (row === undefined) return []
  const { seed, incarnation } = row.settled
  const held = toldSnapshots(world, row)
    .toSorted((a, b) => Number(b.host === seed) - Number(a.host === seed))
    .map(({ snapshot }) => snapshot)
  const first = firstName(incarnation)
  const was = held.find(({ name }) => name === snapshot)
  const now = held.find(({ name, opens }) => opens && (name === first || name.startsWith(`${first}-`)))
  return [say('cluster.restored', { cluster, snapshot, was: was?.objects ?? '?', now: now?.objects ?? '?' })]
}
