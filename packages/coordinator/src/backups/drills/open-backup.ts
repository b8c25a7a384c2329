import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { DroverError } from '@drover/protocol'
import { CLUSTER_ARCHIVE_FILES } from '@drover/protocol/backups'
import { readLocalArchive, saveArchive } from '../archives/archive-files.ts'
import { verifyOwnManifest } from '../archives/signed-manifest.ts'
import type { Context } from '../../fleet/context.ts'
import type { LocalArchive } from '../archives/local-archives.ts'
import type { DrillSource } from './drill-state.ts'

type Deps = Pick<Context, 'keys'>

/** A checked, still encrypted archive on the coordinator's disk, and the token that it contains. */
export type OpenedBackup = { readonly archive: LocalArchive; readonly token: string }

const MAX_TOKEN_BYTES = 4096

const snapshotFileOf = ({ manifest }: LocalArchive): string =>
  CLUSTER_ARCHIVE_FILES[manifest.cluster?.snapshot.datastore ?? 'sqlite']

/** Ten minutes, and the time that the archive takes at 100 kB/s. */
const downloadLimitMs = (bytes: number): number => 600_000 + Math.ceil(bytes / 100)

/**
 * Checks a copy against its signed manifest, decrypts all of it, and returns its token. A copy from another
 * location is first saved in `folder`, still encrypted. Throws if the copy can't be read or is damaged.
 */
export const openBackup = async (
  context: Deps,
  source: DrillSource,
  { folder, signal }: { readonly folder: string; readonly signal: AbortSignal },
): Promise<OpenedBackup> => {
  const signed = verifyOwnManifest(source.backup.text, context.keys)
  if (signed.manifest.id !== source.backup.manifest.id)
    throw new DroverError('backup.signature', "the backup's manifest belongs to another backup")
  const limit = AbortSignal.any([signal, AbortSignal.timeout(downloadLimitMs(signed.manifest.bytes))])
  const archive =
    source.location === null
      ? { ...signed, path: source.backup.path }
      : await saveArchive(folder, signed, source.location.read(signed.manifest, limit))
  let token = ''
  let hasSnapshot = false
  for await (const { path, size, data } of readLocalArchive(archive, context.keys)) {
    signal.throwIfAborted()
    if (path === CLUSTER_ARCHIVE_FILES.token && size <= MAX_TOKEN_BYTES)
      token = (await text(Readable.from(data))).trim()
    hasSnapshot ||= path === snapshotFileOf(archive)
  }
  if (token !== '' && hasSnapshot) return { archive, token }
  throw new DroverError('copy.damaged', `the backup contains no ${hasSnapshot ? 'server token' : 'snapshot'}`)
}

/** Decrypts the snapshot in an archive as a stream. The host checks it against the checksum in its order. */
export async function* streamSnapshot(context: Deps, archive: LocalArchive): AsyncGenerator<Uint8Array> {
  for await (const { path, data } of readLocalArchive(archive, context.keys))
    if (path === snapshotFileOf(archive)) yield* data
}
