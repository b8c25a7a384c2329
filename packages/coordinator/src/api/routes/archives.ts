import { Readable } from 'node:stream'
import { DroverError } from '@drover/protocol'
import { streamFile } from '../../archives/archive-files.ts'
import { checkArchiveSize } from '../../backups/open-backup.ts'
import { damageReasonOf } from '../../backups/verify-backups.ts'
import type { LocalArchive } from '../../state/archives.ts'
import { requireBackupByName } from '../../state/find-backup.ts'
import type { Handlers } from '../types.ts'

const requireArchive = async (...lookup: Parameters<typeof requireBackupByName>): Promise<LocalArchive> => {
  const { archive, damage, snapshot } = requireBackupByName(...lookup)
  if (damage !== undefined) throw new DroverError('copy.damaged', damage)
  if (archive === undefined)
    throw new DroverError(
      'resource.conflict',
      `the backup of snapshot ${snapshot.name} is still in the format of an older release: see the task convert-backups in drover get tasks`,
    )
  await checkArchiveSize(archive).catch((error: unknown) => {
    const reason = damageReasonOf(error)
    throw reason === null ? error : new DroverError('copy.damaged', reason)
  })
  return archive
}

/** Handlers that serve a backup's two files as they are stored. */
export const archiveHandlers: Handlers<'archive'> = {
  'archive.manifest': async ({ state }, { principal, params }) => {
    const { manifest, text } = await requireArchive(state, principal, params)
    const { id, bytes, sha256, recipients } = manifest
    return { id, bytes, sha256, recipients: [...recipients], text }
  },

  'archive.download': async ({ state }, { principal, params }, reply) => {
    const { path, manifest } = await requireArchive(state, principal, params)
    return reply
      .header('content-length', manifest.bytes)
      .type('application/octet-stream')
      .send(Readable.from(streamFile(path)))
  },
}
