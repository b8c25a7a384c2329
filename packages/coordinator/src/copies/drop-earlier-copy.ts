import { say } from '@drover/protocol'
import { commitTold } from '../commit.ts'
import type { Context } from '../context.ts'
import type { EarlierCopy } from '../store/copies.ts'

/**
 * Deletes a backup of an earlier cluster with the same name. The event has no cluster, because it isn't part
 * of the current cluster's history.
 */
export const dropEarlierCopy = (context: Context, copy: EarlierCopy, by: string): Promise<void> =>
  context.uploads.withCopyLock(copy.snapshot, async () => {
    const { snapshot, uid } = copy
    await context.copies.remove({ ...snapshot, uid }, 'whole')
    const why = `${by} deleted this backup of an earlier cluster of that name`
    const said = say('snapshot.copy-dropped', { cluster: snapshot.cluster, name: snapshot.name, why })
    await context.turn(() =>
      commitTold(context, { deletedEarlierCopies: [copy], events: [{ at: context.now(), said }] }),
    )
  })
