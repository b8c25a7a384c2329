import { Readable } from 'node:stream'
import { DroverError } from '@drover/protocol'
import { streamFile } from '../../../backups/archives/archive-files.ts'
import { checkArchiveSize } from '../../../backups/snapshots/open-backup.ts'
import { findRemoteBackup, requestFetch } from '../../../backups/snapshots/remote-backups.ts'
import type { Context } from '../../../fleet/context.ts'
import { damageReasonOf } from '../../../backups/snapshots/verify-backups.ts'
import type { LocalArchive } from '../../../backups/archives/local-archives.ts'
import { findBackupByName, requireBackupByName } from '../../../backups/snapshots/find-backup.ts'
import type { Handlers, RouteRequest } from '../../types.ts'

const requireArchive = async (
  context: Pick<Context, 'db' | 'state' | 'now'>,
  { principal, params }: RouteRequest<'archive.manifest' | 'archive.download'>,
): Promise<LocalArchive> => {
  const local = findBackupByName(context.state, principal, params)
  if (local === undefined || local.damage !== undefined) {
    const remote = await findRemoteBackup(context, { cluster: params.name, name: params.snapshot })
    if (remote !== undefined) throw requestFetch(context, remote)
  }
  const { archive, damage, snapshot } = requireBackupByName(context.state, principal, params)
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
  'archive.manifest': async (context, request) => {
    const { manifest, text } = await requireArchive(context, request)
    const { id, bytes, sha256, recipients } = manifest
    return { id, bytes, sha256, recipients: [...recipients], text }
  },

  'archive.download': async (context, request, reply) => {
    const { path, manifest } = await requireArchive(context, request)
    return reply
      .header('content-length', manifest.bytes)
      .type('application/octet-stream')
      .send(Readable.from(streamFile(path)))
  },
}
