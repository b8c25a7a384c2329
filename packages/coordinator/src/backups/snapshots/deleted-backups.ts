import type { BackupManifest } from '@drover/protocol/backups'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { backupOfClusterUid } from '../catalog/cluster-backups.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { readSetting, type Setting } from '../../store/settings.ts'

/** The name of the task that removes copies from targets. */
export const PRUNE_TARGETS_TASK = 'prune-targets'
const MAX_REMEMBERED = 1000

type SnapshotRef = { readonly uid: string; readonly name: string }
type Deletion = SnapshotRef & { readonly at: number }

const readDeletions = async ({ db }: Pick<Context, 'db'>): Promise<readonly Deletion[]> =>
  (await readSetting(db, 'deleted-backups')) ?? []

/**
 * Returns the setting that records that a user deleted these snapshots. Copies may stay locked or unreachable
 * for a long time, and the record keeps those copies from bringing the snapshots back. Call it under the
 * global lock.
 */
export const deletionsSetting = async (
  context: Pick<Context, 'db' | 'now'>,
  snapshots: readonly SnapshotRef[],
): Promise<Setting> => {
  const others = (await readDeletions(context)).filter(
    (one) => !snapshots.some(({ uid, name }) => uid === one.uid && name === one.name),
  )
  const added = snapshots.map(({ uid, name }) => ({ uid, name, at: context.now() }))
  return { key: 'deleted-backups', value: [...others, ...added].slice(-MAX_REMEMBERED) }
}

export const rememberDeletion = (
  context: CommitDeps & Pick<Context, 'withLock'>,
  snapshot: SnapshotRef,
): Promise<void> =>
  context.withLock(async () => {
    await commit(context, { settings: [await deletionsSetting(context, [snapshot])] })
    wakeTask(context.state, PRUNE_TARGETS_TASK)
  })

/**
 * Returns a test for whether a copy belongs to a deleted snapshot. A backup that is still on the
 * coordinator's disk doesn't count as deleted, so an interrupted or refused deletion removes no copies.
 */
export const readIsDeleted = async (
  context: Pick<Context, 'db' | 'state'>,
): Promise<(copy: BackupManifest) => boolean> => {
  const deletedAt = new Map((await readDeletions(context)).map(({ uid, name, at }) => [`${uid}/${name}`, at]))
  return ({ cluster, createdAt }) =>
    cluster !== null &&
    createdAt <= (deletedAt.get(`${cluster.uid}/${cluster.snapshot.name}`) ?? -1) &&
    backupOfClusterUid(context.state, cluster.uid, cluster.snapshot)?.snapshot.sha256 !==
      cluster.snapshot.sha256
}
