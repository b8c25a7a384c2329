import type { Context } from '../context.ts'
import {
  KEPT_WITHOUT_SCHEDULE,
  type KnownCopy,
  type Retention,
  spareCopies,
} from '../core/copies/choose-copies.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { copiesOf } from '../world/backups.ts'
import { openRequests } from '../world/world.ts'
import { dropCopy } from './drop-copy.ts'

/** The name of the task that runs {@link pruneBackups}. */
export const PRUNE_TASK = 'prune-backups'

/** Returns a cluster's backups and how many of them its spec retains. */
export const retentionOf = ({ world, now }: Context, cluster: ClusterRow): Retention => ({
  now: now(),
  keep: cluster.spec.snapshots === false ? KEPT_WITHOUT_SCHEDULE : cluster.spec.snapshots.keep,
  copies: copiesOf(world, cluster),
})

/**
 * Returns the backups that newer ones have superseded, except those that a planned restore needs. A backup
 * that hasn't been verified since startup may be damaged, so it supersedes none.
 */
export const prunableCopies = (context: Context, cluster: ClusterRow): readonly KnownCopy[] => {
  const needed = openRequests(context.world, cluster.name).flatMap((request) =>
    request.kind === 'restore' ? [request.params.snapshot] : [],
  )
  const retention = retentionOf(context, cluster)
  const copies = retention.copies.filter(({ checkedAt }) => checkedAt !== undefined)
  return spareCopies({ ...retention, copies }).filter(({ snapshot }) => !needed.includes(snapshot.name))
}

/** Removes a cluster's prunable backups. Each is checked again under the lock, against the current spec. */
export const pruneCopies = async (context: Context, cluster: ClusterRow): Promise<void> => {
  const isPrunable = (copy: KnownCopy): boolean => {
    const row = context.world.clusters.get(cluster.name)
    return (
      row !== undefined && prunableCopies(context, row).some(({ snapshot }) => snapshot === copy.snapshot)
    )
  }
  for (const copy of prunableCopies(context, cluster))
    await dropCopy(context, copy, { why: 'newer copies replace it', mayDrop: () => isPrunable(copy) })
}
