import type { SnapshotResponse } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import type { Changes } from '../../store/changes.ts'
import { backupKey } from '../../store/backups/backups.ts'
import { readSetting } from '../../store/settings.ts'
import { backupOwnerOf } from '../catalog/cluster-backups.ts'
import { deletionsSetting, rememberDeletion } from './deleted-backups.ts'
import { removeBackup } from './remove-backup.ts'

type Deps = CommitDeps & Pick<Context, 'backups' | 'uploads' | 'withLock'>

/** The name of the task that runs {@link deleteQueuedBackups}. */
export const DELETE_BACKUPS_TASK = 'delete-backups'

/** A backup to delete. The checksum protects a later backup with the same name. */
type QueuedDeletion = { readonly key: string; readonly sha256: string }

const readQueue = async ({ db }: Pick<Context, 'db'>): Promise<readonly QueuedDeletion[]> =>
  (await readSetting(db, 'copies-to-delete')) ?? []

/**
 * Returns the change that queues the backups of deleted snapshots for removal. Once committed, it survives a
 * crash.
 */
export const queueBackupDeletions = async (
  context: Deps,
  cluster: string,
  names: readonly string[],
): Promise<Changes> => {
  const added = names.flatMap((name): readonly QueuedDeletion[] => {
    const key = backupKey(cluster, name)
    const backup = context.state.backups.get(key)
    return backup === undefined ? [] : [{ key, sha256: backup.snapshot.sha256 }]
  })
  if (names.length === 0) return {}
  const uid = backupOwnerOf(context.state, cluster)
  const deleted = await deletionsSetting(
    context,
    names.map((name) => ({ uid, name })),
  )
  return {
    settings: [deleted, { key: 'copies-to-delete', value: [...(await readQueue(context)), ...added] }],
  }
}

/** Drops the backups that only await their removal, so that a finished deletion shows at once. */
export const withoutQueuedBackups = async (
  context: Pick<Context, 'db'>,
  all: readonly SnapshotResponse[],
): Promise<SnapshotResponse[]> => {
  const queued = new Set((await readQueue(context)).map(({ key, sha256 }) => `${key} ${sha256}`))
  return all.filter(
    ({ cluster, name, sha256, host }) =>
      host !== null || !queued.has(`${backupKey(cluster, name)} ${sha256}`),
  )
}

/** Removes the queued backups. An entry leaves the queue only after its file is gone. */
export const deleteQueuedBackups = async (context: Deps): Promise<void> => {
  for (const { key, sha256 } of await readQueue(context)) {
    const backup = context.state.backups.get(key)
    if (backup?.snapshot.sha256 === sha256) {
      // The archive may have been written again since it was queued.
      const { cluster, name } = backup.snapshot
      await rememberDeletion(context, { uid: backupOwnerOf(context.state, cluster), name })
      await removeBackup(context, backup, { why: 'the snapshot has been deleted' })
    }
    await context.withLock(async () => {
      const value = (await readQueue(context)).filter((one) => one.key !== key || one.sha256 !== sha256)
      await commit(context, { settings: [{ key: 'copies-to-delete', value }] })
    })
  }
}
