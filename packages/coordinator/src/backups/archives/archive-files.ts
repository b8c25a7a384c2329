import { createHash, randomUUID } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { identityToRecipient } from 'age-encryption'
import { DroverError } from '@drover/protocol'
import { type BackupManifest, backupTimeOf, type SignedManifest } from '@drover/protocol/backups'
import { writeFileDurably } from '@drover/protocol/node'
import { PARTIAL_UPLOAD_SUFFIX } from '../../hosts/releases/artifact-cache.ts'
import type { LocalArchive } from './local-archives.ts'
import { decryptAge, encryptAge } from './age.ts'
import { coordinatorAgeIdentity, installationIdOf } from './archive-keys.ts'
import { type ManifestKeys, signManifest, verifyOwnManifest } from './signed-manifest.ts'
import { type ArchiveFile, readTar, writeTar } from './tar-stream.ts'
import { archivePathOf, filePairAt, manifestPathOf } from '../../core/backups/file-pair.ts'

const MIB = 1_048_576

/** Streams a file, which is opened on the first read. */
export async function* streamFile(path: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path, { highWaterMark: MIB }) as AsyncIterable<Uint8Array>
}

export type Checksum = { readonly bytes: number; readonly sha256: string }

export const isDamage = (error: unknown): boolean =>
  error instanceof DroverError && error.code === 'copy.damaged'

/** Passes an encrypted archive through, and throws `copy.damaged` unless it is the one in the manifest. */
export async function* checkArchiveBytes(
  source: AsyncIterable<Uint8Array>,
  { bytes, sha256 }: Checksum,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  let seen = 0
  for await (const chunk of source) {
    seen += chunk.length
    if (seen > bytes) throw new DroverError('copy.damaged', 'the backup is longer than its manifest says')
    hash.update(chunk)
    yield chunk
  }
  if (seen < bytes)
    throw new DroverError('copy.damaged', `the backup has ${String(seen)} bytes instead of ${String(bytes)}`)
  if (hash.digest('hex') !== sha256)
    throw new DroverError('copy.damaged', "the backup doesn't have the checksum in its manifest")
}

/** Reads a stream to its end, and returns whether it has the expected size and hash. */
export const hasChecksum = async (
  source: AsyncIterable<Uint8Array>,
  expected: Checksum,
): Promise<boolean> => {
  try {
    for await (const _chunk of checkArchiveBytes(source, expected));
    return true
  } catch (error) {
    if (isDamage(error)) return false
    throw error
  }
}

/** Whether a file has the given size. Returns false if `stat` fails. */
export const hasSize = (path: string, bytes: number): Promise<boolean> =>
  stat(path).then(
    ({ size }) => size === bytes,
    () => false,
  )

/** Writes an archive under a temporary name, then gives it its name, and writes its manifest last. */
const storeIn = async (
  folder: string,
  source: AsyncIterable<Uint8Array>,
  manifestOfWritten: () => SignedManifest,
): Promise<LocalArchive> => {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const partial = join(folder, `${randomUUID()}${PARTIAL_UPLOAD_SUFFIX}`)
  try {
    await pipeline(source, createWriteStream(partial, { mode: 0o600, flush: true, highWaterMark: MIB }))
    const signed = manifestOfWritten()
    const [path, manifestPath] = filePairAt(join(folder, signed.manifest.id))
    await rename(partial, path)
    writeFileDurably(manifestPath, signed.text)
    return { ...signed, path }
  } finally {
    await rm(partial, { force: true })
  }
}

/** Stores a copy from another location in a folder. Nothing is kept unless it matches its manifest. */
export const saveArchive = (
  folder: string,
  signed: SignedManifest,
  source: AsyncIterable<Uint8Array>,
): Promise<LocalArchive> => storeIn(folder, checkArchiveBytes(source, signed.manifest), () => signed)

export type NewArchive = Pick<BackupManifest, 'epoch' | 'drover' | 'createdAt' | 'recipients' | 'cluster'> & {
  readonly files: readonly ArchiveFile[]
}

/** Creates a backup in a folder, encrypted to its recipients and to the coordinator itself. */
export const writeArchive = async (
  folder: string,
  { files, ...about }: NewArchive,
  keys: ManifestKeys,
): Promise<LocalArchive> => {
  const own = await identityToRecipient(coordinatorAgeIdentity(keys.kek))
  const at = backupTimeOf(about)
  const hash = createHash('sha256')
  let bytes = 0
  const measured = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of encryptAge(writeTar(files, Math.floor(at / 1000)), [
      ...about.recipients,
      own,
    ])) {
      bytes += chunk.length
      hash.update(chunk)
      yield chunk
    }
  }
  return storeIn(folder, measured(), () => {
    const sha256 = hash.digest('hex')
    const id = `${new Date(at).toISOString().replaceAll(/[-:]|\.\d+/g, '')}-${sha256.slice(0, 12)}`
    return signManifest(
      { format: 1, id, installation: installationIdOf(keys.kek), ...about, bytes, sha256 },
      keys,
    )
  })
}

/** Deletes a backup's files, the manifest first. */
export const removeArchive = async ({ path }: Pick<LocalArchive, 'path'>): Promise<void> => {
  await rm(manifestPathOf(path), { force: true })
  await rm(path, { force: true })
}

/**
 * Yields the files of an encrypted archive. Anyone who knows a recipient can encrypt to it, so the files are
 * known to be the signed ones only once the iteration has ended without an error.
 */
export const readArchive = (
  source: AsyncIterable<Uint8Array>,
  manifest: BackupManifest,
  identities: readonly string[],
): AsyncGenerator<ArchiveFile> => readTar(decryptAge(checkArchiveBytes(source, manifest), identities))

/** Like {@link readArchive}, for an archive on this disk and with the coordinator's own key. */
export const readLocalArchive = (
  { path, manifest }: LocalArchive,
  { kek }: Pick<ManifestKeys, 'kek'>,
): AsyncGenerator<ArchiveFile> => readArchive(streamFile(path), manifest, [coordinatorAgeIdentity(kek)])

export type ArchiveListDeps = {
  readonly keys: ManifestKeys
  readonly log: { readonly warn: (fields: object, text: string) => void }
}

/**
 * Lists this coordinator's archives in a folder by their manifests. One that is damaged or foreign is logged
 * and left where it is.
 */
export const listArchives = async (
  folder: string,
  { keys, log }: ArchiveListDeps,
): Promise<readonly LocalArchive[]> => {
  const archives: LocalArchive[] = []
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    const archive = archivePathOf(path)
    if (entry.isDirectory() || archive === null) continue
    try {
      archives.push({ ...verifyOwnManifest(await readFile(path, 'utf8'), keys), path: archive })
    } catch (error) {
      if (!(error instanceof DroverError)) throw error
      log.warn({}, `ignoring ${path}: ${error.message}`)
    }
  }
  return archives
}

/** Sorts archives by when they were written, newest first. The epoch decides if the clock was set back. */
export const lastWrittenFirst = (archives: readonly LocalArchive[]): readonly LocalArchive[] =>
  archives.toSorted(({ manifest: a }, { manifest: b }) => b.epoch - a.epoch || b.createdAt - a.createdAt)

const UNFINISHED_ARCHIVE = /^[0-9a-f-]{36}\.part$/

/** Removes the archives that were being written when the coordinator stopped. */
export const removeUnfinishedArchives = async (folder: string): Promise<void> => {
  for (const name of await readdir(folder))
    if (UNFINISHED_ARCHIVE.test(name)) await rm(join(folder, name), { force: true })
}
