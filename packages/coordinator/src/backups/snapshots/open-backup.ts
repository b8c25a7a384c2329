import { stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { Readable } from 'node:stream'
import { DroverError } from '@drover/protocol'
import { CLUSTER_ARCHIVE_FILES as FILES } from '@drover/protocol/backups'
import { readLocalArchive, streamFile } from '../archives/archive-files.ts'
import { type ArchiveFile, smallArchiveFile } from '../archives/tar-stream.ts'
import type { Context } from '../../fleet/context.ts'
import type { LocalArchive } from '../archives/local-archives.ts'
import type { BackupFile } from '../../store/backups/backups.ts'
import { backupDecryptionKeys } from '../../hosts/orders/secrets/backup-keys.ts'
import { decryptSnapshot } from './decrypt-backup.ts'

type Deps = Pick<Context, 'db' | 'keys'>

/** Throws `copy.damaged` if an archive's file doesn't have the size in its manifest. */
export const checkArchiveSize = async ({ path, manifest }: LocalArchive): Promise<void> => {
  const { size } = await stat(path)
  if (size !== manifest.bytes)
    throw new DroverError(
      'copy.damaged',
      `the backup has ${String(size)} bytes instead of ${String(manifest.bytes)}`,
    )
}

const isDatastore = ({ path }: ArchiveFile): boolean => path === FILES.sqlite || path === FILES.etcd

/** Reads the small files that come before the datastore, without reading the rest of the archive. */
export const readCompanionFiles = async (
  context: Deps,
  archive: LocalArchive,
): Promise<readonly ArchiveFile[]> => {
  const files: ArchiveFile[] = []
  for await (const file of readLocalArchive(archive, context.keys)) {
    if (isDatastore(file)) break
    files.push(smallArchiveFile(file.path, await buffer(Readable.from(file.data))))
  }
  return files
}

/** Holds back the last chunk until the source has ended, so that a damaged backup never looks complete. */
async function* withLastChunkHeld(
  source: AsyncIterable<Uint8Array>,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array> {
  let held: Uint8Array | null = null
  for await (const chunk of source) {
    signal?.throwIfAborted()
    if (held !== null) yield held
    held = chunk
  }
  if (held !== null) yield held
}

async function* datastoreOf(
  context: Deps,
  { snapshot, archive, legacyPath = '' }: BackupFile,
): AsyncGenerator<Uint8Array> {
  if (archive === undefined) {
    const file = { bytes: (await stat(legacyPath)).size, data: streamFile(legacyPath) }
    yield* decryptSnapshot(file, await backupDecryptionKeys(context, snapshot), snapshot)
    return
  }
  await checkArchiveSize(archive)
  for await (const file of readLocalArchive(archive, context.keys)) if (isDatastore(file)) yield* file.data
}

/** Streams the datastore in a stored backup of either format, and throws before its end if it is damaged. */
export const openBackup = (
  context: Deps,
  backup: BackupFile,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array> => withLastChunkHeld(datastoreOf(context, backup), signal)

/** Reads a stored backup to its end, and throws if it is damaged. */
export const verifyBackup = async (
  context: Deps,
  backup: BackupFile,
  signal?: AbortSignal,
): Promise<void> => {
  const chunks = openBackup(context, backup, signal)
  while ((await chunks.next()).done !== true);
}
