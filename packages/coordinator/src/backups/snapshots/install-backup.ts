import { DroverError, type Message } from '@drover/protocol'
import type { SignedManifest } from '@drover/protocol/backups'
import { commitHostReport } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { type LocalArchive, coordinatorArchivesOf } from '../archives/local-archives.ts'
import { backupOfClusterUid, hasLocalBackup } from '../catalog/cluster-backups.ts'
import { putBackup } from '../../fleet/state/apply-changes.ts'
import { saveArchive } from '../archives/archive-files.ts'
import { verifyOwnManifest } from '../archives/signed-manifest.ts'
import { archiveFolderOf } from './backup-folders.ts'
import { snapshotProvenanceOf } from './provenance.ts'

export type InstallDeps = ChangeDeps & Pick<Context, 'backups' | 'uploads'>

type Installation = {
  /** A cluster's archive, already in its folder. */
  readonly archive: LocalArchive
  /**
   * Returns the new entry, given the current entry with the same name. Returning null discards the archive.
   * Runs under the global lock.
   */
  readonly entryOf: (current: CachedBackup | undefined) => Promise<CachedBackup | null> | CachedBackup | null
  readonly event?: Message | undefined
}

/** Returns the files of `before` that `after` doesn't use. */
const unusedFiles = (
  { archive, legacyPath }: Partial<CachedBackup> = {},
  after: Partial<CachedBackup> = {},
): Partial<CachedBackup> => ({
  ...(archive === undefined || archive.path === after.archive?.path ? {} : { archive }),
  ...(legacyPath === undefined || legacyPath === after.legacyPath ? {} : { legacyPath }),
})

/**
 * Makes an archive the backup of its snapshot, and only then deletes the files that it replaces. Call it
 * without holding the global lock.
 */
export const installBackup = async (
  context: InstallDeps,
  { archive, entryOf, event }: Installation,
): Promise<void> => {
  if (archive.manifest.cluster === null) throw new Error(`${archive.path} isn't a cluster's backup`)
  const { uid, snapshot } = archive.manifest.cluster
  const { cluster } = snapshot
  await context.backups.share(archive)
  await context.uploads.withBackupLock(snapshot, async () => {
    const unused = await context.withLock(async () => {
      const current = backupOfClusterUid(context.state, uid, snapshot)
      const entry = await entryOf(current)
      if (entry === null) return unusedFiles({ archive }, current)
      putBackup(context.state, uid, entry)
      if (context.state.backupOwners.get(cluster) === uid) {
        // The files are the source of truth, so the backup counts even if the disk is too full for its row.
        const events = event === undefined ? [] : [{ at: context.now(), cluster, said: event }]
        await commitHostReport(context, { backups: [entry], events })
        context.wake(cluster)
      }
      return unusedFiles(current, entry)
    })
    await context.backups.remove(unused)
  })
}

/**
 * Stores a copy of one of this coordinator's backups from another location, and returns it. It replaces only
 * a damaged or older backup of the same name, and throws `resource.conflict` for any other. Call it without
 * holding the global lock.
 */
export const importArchive = async (
  context: InstallDeps & Pick<Context, 'keys' | 'dataDir'>,
  { text }: Pick<SignedManifest, 'text'>,
  source: AsyncIterable<Uint8Array>,
): Promise<LocalArchive> => {
  const signed = verifyOwnManifest(text, context.keys)
  const { id, cluster, bytes, createdAt } = signed.manifest
  await context.backups.requireSpace(bytes)
  const archive = await saveArchive(await archiveFolderOf(context.dataDir, signed.manifest), signed, source)
  if (cluster === null) {
    coordinatorArchivesOf(context.state).set(id, archive)
    return archive
  }
  const { uid, snapshot } = cluster
  await installBackup(context, {
    archive,
    entryOf: async (current) => {
      if (hasLocalBackup(context.state, uid, snapshot)) return null
      const word = await snapshotProvenanceOf(context, snapshot)
      const from = current?.snapshot.sha256 === snapshot.sha256 ? current.from : null
      return { snapshot, since: createdAt, from, word, archive }
    },
  })
  if (backupOfClusterUid(context.state, uid, snapshot)?.archive?.manifest.id === id) return archive
  throw new DroverError(
    'resource.conflict',
    `the coordinator already has an intact backup of snapshot ${snapshot.name} of ${snapshot.cluster}`,
  )
}
