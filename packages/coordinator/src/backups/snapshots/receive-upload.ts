import type { IncomingHttpHeaders } from 'node:http'
import {
  backupLayout,
  type BackupUploadStatus,
  createMessage,
  DroverError,
  type HostId,
  parseContentRange,
  type Snapshot,
} from '@drover/protocol'
import { encodeBackupHeader } from '@drover/protocol/node'
import { backupOwnerOf, intactBackupOf } from '../catalog/cluster-backups.ts'
import { backupDecryptionKeys } from '../../hosts/orders/secrets/backup-keys.ts'
import { decryptSnapshot } from './decrypt-backup.ts'
import { installBackup, type InstallDeps } from './install-backup.ts'
import { snapshotProvenanceOf } from './provenance.ts'
import { companionFilesOf, writeBackupArchive, type WriteBackupDeps } from './write-backup.ts'
import { isDamage } from '../archives/archive-files.ts'

type Deps = InstallDeps & WriteBackupDeps

/**
 * Verifies a fully received upload and writes its archive, in one pass. A damaged upload is removed. After
 * any other error it stays, so that the next attempt doesn't send it all again.
 */
export const finalizeBackupUpload = async (
  context: Deps,
  snapshot: Snapshot,
  from: HostId,
): Promise<void> => {
  const { cluster, name, bytes } = snapshot
  const uid = backupOwnerOf(context.state, cluster)
  const upload = { ...snapshot, uid }
  const keys = await backupDecryptionKeys(context, snapshot)
  const data = decryptSnapshot(await context.backups.readUpload(upload), keys, snapshot)
  const companions = await companionFilesOf(context, snapshot, uid)
  const written = await writeBackupArchive(context, { snapshot, uid, companions, data }).catch(
    async (error: unknown) => {
      if (isDamage(error)) await context.backups.removeUpload(upload)
      throw error
    },
  )
  const isScheduled = name.startsWith('snapshot-')
  await installBackup(context, {
    archive: written.archive,
    event: isScheduled ? undefined : createMessage('snapshot.copied', { cluster, name, bytes }),
    entryOf: async () => {
      const now = context.now()
      const word = await snapshotProvenanceOf(context, snapshot)
      return { snapshot, since: now, from, word, checkedAt: now, ...written }
    },
  })
  await context.backups.removeUpload(upload)
}

/** Returns the size of a snapshot's upload, in bytes. */
export const encryptedSizeOf = (snapshot: Snapshot): number =>
  backupLayout(encodeBackupHeader(snapshot).length, snapshot.bytes).total

/** Returns how much of a backup has been uploaded. Throws `copy.space` unless the rest and its archive fit. */
export const uploadProgressOf = async (context: Deps, snapshot: Snapshot): Promise<BackupUploadStatus> => {
  const total = encryptedSizeOf(snapshot)
  if (intactBackupOf(context.state, snapshot) !== null) return { bytes: total, total, whole: true }
  // If all bytes arrived but the coordinator stopped before verifying them, request the last byte again.
  const bytes = Math.min(total - 1, await context.backups.uploadedBytes(snapshot))
  await context.backups.requireSpace(total - bytes + snapshot.bytes)
  return { bytes, total, whole: false }
}

/**
 * Returns the offset at which the request body starts. The body must leave no gap and must run to the end of
 * the backup.
 */
const resumeOffsetOf = (
  { bytes, total, whole }: BackupUploadStatus,
  headers: IncomingHttpHeaders,
): number => {
  if (whole) throw new DroverError('copy.ticket', 'the ticket has been used: the backup is complete')
  const range = parseContentRange(headers['content-range'] ?? '')
  const length = Number(headers['content-length'] ?? Number.NaN)
  if (range === null || range.total !== total || range.from > bytes || length !== total - range.from) {
    throw new DroverError(
      'copy.range',
      `${String(bytes)} of ${String(total)} bytes have arrived: send the rest, with Content-Range and Content-Length`,
    )
  }
  return range.from
}

/** A host's upload of the missing bytes of a backup. `onComplete` is called when the last byte has arrived. */
export type BackupUpload = {
  readonly from: HostId
  readonly headers: IncomingHttpHeaders
  readonly body: AsyncIterable<Uint8Array>
  readonly onComplete: () => void
}

/** Appends the rest of an upload, then verifies and stores the backup. */
export const receiveBackupUpload = async (
  context: Deps,
  snapshot: Snapshot,
  { from: host, headers, body, onComplete }: BackupUpload,
): Promise<BackupUploadStatus> => {
  const progress = await uploadProgressOf(context, snapshot)
  const { total } = progress
  const from = resumeOffsetOf(progress, headers)
  const bytes = await context.backups.append(snapshot, from, limitLength(body, total - from))
  if (bytes < total)
    throw new DroverError('copy.cut', `the body ended after ${String(bytes)} of ${String(total)} bytes`)
  onComplete()
  await finalizeBackupUpload(context, snapshot, host)
  return { bytes, total, whole: true }
}

/** Passes the body through, throwing if the connection ends early or the body exceeds the missing bytes. */
async function* limitLength(body: AsyncIterable<Uint8Array>, missing: number): AsyncGenerator<Uint8Array> {
  let left = missing
  for await (const chunk of mapConnectionErrors(body)) {
    left -= chunk.length
    if (left < 0) throw new DroverError('request.too-large', 'the upload is longer than the backup')
    yield chunk
  }
}

async function* mapConnectionErrors(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* body
  } catch (error) {
    throw new DroverError('copy.cut', 'the body ended early', { cause: error })
  }
}
