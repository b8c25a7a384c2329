import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import type { Changes } from '../store/changes.ts'
import { copyKey } from '../store/copies.ts'
import { readSetting } from '../store/settings.ts'
import { dropCopy } from './drop-copy.ts'

/** The name of the task that runs {@link deleteQueuedBackups}. */
export const DELETE_TASK = 'delete-backups'
const QUEUE = 'copies-to-delete'

/** The checksum keeps a later snapshot of the same name from being deleted. */
type Queued = { readonly key: string; readonly sha256: string }

const readQueue = async ({ db }: Context): Promise<readonly Queued[]> =>
  (await readSetting<readonly Queued[]>(db, QUEUE)) ?? []

/**
 * Returns the change that queues the backups of deleted snapshots for removal. Once committed, it survives a
 * crash.
 */
export const queueCopyDeletions = async (
  context: Context,
  cluster: string,
  names: readonly string[],
): Promise<Changes> => {
  const added = names.flatMap((name): readonly Queued[] => {
    const key = copyKey(cluster, name)
    const copy = context.world.copies.get(key)
    return copy === undefined ? [] : [{ key, sha256: copy.snapshot.sha256 }]
  })
  if (added.length === 0) return {}
  return { settings: [{ key: QUEUE, value: [...(await readQueue(context)), ...added] }] }
}

/** Removes the queued backups. An entry leaves the queue only after its file is gone. */
export const deleteQueuedCopies = async (context: Context): Promise<void> => {
  for (const { key, sha256 } of await readQueue(context)) {
    const copy = context.world.copies.get(key)
    if (copy?.snapshot.sha256 === sha256)
      await dropCopy(context, copy, { why: 'the snapshot has been deleted' })
    await context.turn(async () => {
      const value = (await readQueue(context)).filter((one) => one.key !== key || one.sha256 !== sha256)
      await commit(context, { settings: [{ key: QUEUE, value }] })
    })
  }
}
