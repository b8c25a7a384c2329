import { DroverError } from '@drover/protocol'
import type { SignedManifest } from '@drover/protocol/backups'
import { saveArchive } from '../archives/archive-files.ts'
import { verifyOwnManifest } from '../archives/signed-manifest.ts'
import type { Context } from '../../fleet/context.ts'
import type { LocalArchive } from '../../fleet/state/archives.ts'
import { backupOfClusterUid } from '../../fleet/state/backups.ts'
import { archiveFolderOf } from './archive-folder.ts'
import { installBackup, type InstallDeps, keptLegacyFile } from './install-backup.ts'
import { snapshotProvenanceOf } from './provenance.ts'

type Deps = InstallDeps & Pick<Context, 'keys' | 'dataDir'>

/**
 * Stores a copy of one of this coordinator's backups from another location, and returns it. It replaces only
 * a damaged or older backup of the same name, and throws `resource.conflict` for any other. Call it without
 * holding the global lock.
 */
export const importArchive = async (
  context: Deps,
  { text }: Pick<SignedManifest, 'text'>,
  source: AsyncIterable<Uint8Array>,
): Promise<LocalArchive> => {
  const signed = verifyOwnManifest(text, context.keys)
  const { id, cluster, bytes, createdAt } = signed.manifest
  await context.backups.requireSpace(bytes)
  const archive = await saveArchive(await archiveFolderOf(context.dataDir, signed.manifest), signed, source)
  if (cluster === null) {
    context.state.coordinatorBackups.set(id, archive)
    return archive
  }
  const { uid, snapshot } = cluster
  await installBackup(context, {
    archive,
    entryOf: async (current) => {
      if (current !== undefined && current.damage === undefined && current.snapshot.at >= snapshot.at)
        return null
      const word = await snapshotProvenanceOf(context, snapshot)
      const from = current?.snapshot.sha256 === snapshot.sha256 ? current.from : null
      return { snapshot, since: createdAt, from, word, archive, ...keptLegacyFile(current, snapshot) }
    },
  })
  if (backupOfClusterUid(context.state, uid, snapshot)?.archive?.manifest.id === id) return archive
  throw new DroverError(
    'resource.conflict',
    `the coordinator already has an intact backup of snapshot ${snapshot.name} of ${snapshot.cluster}`,
  )
}
