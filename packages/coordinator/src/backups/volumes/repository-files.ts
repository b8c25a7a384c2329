import { createHash, randomUUID } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { appendFile, mkdir, readdir, readFile, rename, rm, stat, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { DroverError, tryOr } from '@drover/protocol'
import { fsyncPath, writeFileDurably } from '@drover/protocol/node'
import {
  type CopyPlan,
  isRecordFile,
  planRepositoryCopy,
  REPOSITORY_FILE_TYPES,
  repositoryFileAt,
  repositoryHashOf,
  type RepositoryListing,
  repositoryPathOf,
} from '@drover/protocol/volumes'
import { type CopiesInput, deletedFilesToKeep } from '../../core/volumes/copies.ts'
import { type DiskSpace, RESERVED_SHARE } from '../../core/volumes/room.ts'
import type { Context } from '../../fleet/context.ts'
import { type ClusterVolumes, markDamaged, type RepositoryCopy } from './volume-state.ts'
import type { StoredRepository } from '../../store/setting-values.ts'
import { describeSpaceShortage, RESERVED_DISK_BYTES } from '../../system/free-space.ts'
import { uploadOfFile } from '../targets/upload.ts'
import type { Watched } from './watch-work.ts'
import { orIfMissing } from '../../system/or-if-missing.ts'

/** A cluster's restic repository on the coordinator's disk. */
export type Repository = StoredRepository & {
  readonly uid: string
  readonly folder: string
  readonly volumes: ClusterVolumes
}

/** This file has the repository's `deleted`, one name a line. */
const DELETED_LOG_FILE = 'deleted'

export const pathIn = ({ folder }: Pick<Repository, 'folder'>, file: string): string =>
  join(folder, repositoryPathOf(file))

export const hasFile = async (repository: Repository, file: string): Promise<boolean> =>
  (await orIfMissing(stat(pathIn(repository, file)), null)) !== null

/** Lists the files of one type without their sizes, which each cost a system call. */
export const listNames = async (
  { folder }: Pick<Repository, 'folder'>,
  type: string,
): Promise<Set<string>> => {
  const paths = await orIfMissing(readdir(join(folder, type), { recursive: true }), [])
  return new Set(paths.flatMap((path) => repositoryFileAt(`${type}/${path}`) ?? []))
}

/** Returns the sizes of the files of some types. Those that refer to others are listed first. */
export const listFiles = async (
  repository: Pick<Repository, 'folder'>,
  types: readonly string[] = REPOSITORY_FILE_TYPES,
): Promise<Record<string, number>> => {
  const sizes: Record<string, number> = {}
  for (const type of types.toReversed())
    for (const file of await listNames(repository, type)) {
      const found = await orIfMissing(stat(pathIn(repository, file)), null)
      if (found !== null) sizes[file] = found.size
    }
  return sizes
}

export const loadDeleted = async ({ folder, volumes }: Repository): Promise<void> => {
  const log = await orIfMissing(readFile(join(folder, DELETED_LOG_FILE), 'utf8'), '')
  volumes.deleted = new Set(log.split('\n').filter((line) => line !== ''))
}

/** Forgets the deletions that all copies have followed, once that at least halves the log. */
export const trimDeleted = ({ folder, volumes }: Repository, input: CopiesInput): void => {
  const kept = deletedFilesToKeep(input, volumes.deleted)
  if (volumes.deleted.size === 0 || 2 * kept.size > volumes.deleted.size) return
  // A full disk must not hold up the prune that frees it.
  tryOr(() => {
    writeFileDurably(join(folder, DELETED_LOG_FILE), [...kept].join('\n'))
    volumes.deleted = new Set(kept)
  }, undefined)
}

/** Lists the repository's files. Damaged files are left out, so that the copies send them again. */
export const listRepository = async (repository: Repository): Promise<RepositoryListing> => {
  const all = { ...(await listFiles(repository)), config: Buffer.from(repository.config, 'base64').length }
  const intact = Object.entries(all).filter(([file]) => !repository.volumes.damaged.has(file))
  return { files: Object.fromEntries(intact), deleted: [...repository.volumes.deleted] }
}

/** Compares a copy's files with a listing, and notes what the copy may have from now on. */
export const planCopy = (
  copy: RepositoryCopy,
  listing: RepositoryListing,
  sizes: ReadonlyMap<string, number>,
): CopyPlan => {
  copy.files = new Set([...sizes.keys(), ...Object.keys(listing.files)])
  return planRepositoryCopy(listing, sizes)
}

/** Records the deletion first, so that an interruption can't bring the files back from a copy. */
export const deleteFiles = async (repository: Repository, files: readonly string[]): Promise<void> => {
  if (files.length === 0) return
  const path = join(repository.folder, DELETED_LOG_FILE)
  for (const file of files) repository.volumes.deleted.add(file)
  await appendFile(path, `\n${files.join('\n')}\n`, { mode: 0o600, flush: true })
  for (const file of files) {
    await rm(pathIn(repository, file), { force: true })
    repository.volumes.damaged.delete(file)
  }
  repository.volumes.revision += 1
}

/**
 * Runs restic commands that replace files. Files of the given types that are gone afterwards are recorded as
 * deleted. Returns the bytes of the new ones.
 */
export const rewriteRepository = async (
  repository: Repository,
  types: readonly string[],
  rewrite: () => Promise<void>,
): Promise<number> => {
  const before = await listFiles(repository, types)
  let after: Record<string, number>
  try {
    // Only the coordinator takes locks here, so any lock is from a command that was killed.
    for (const name of ['locks', 'tmp'])
      await rm(join(repository.folder, name), { recursive: true, force: true })
    await rewrite()
  } finally {
    after = await listFiles(repository, types)
    await deleteFiles(
      repository,
      Object.keys(before).filter((file) => !(file in after)),
    )
    repository.volumes.revision += 1
  }
  return Object.entries(after).reduce((sum, [file, bytes]) => (file in before ? sum : sum + bytes), 0)
}

/** Throws `copy.space` unless the coordinator's disk has room for this many bytes beside its reserve. */
export const requireSpace = async (
  { freeBytes }: Pick<Context, 'freeBytes'>,
  { folder, volumes }: Repository,
  bytes: number,
): Promise<DiskSpace> => {
  const free = await freeBytes(folder)
  const { blocks, bsize } = await statfs(folder)
  volumes.freeShare = free / (blocks * bsize)
  const reserve = Math.max(RESERVED_DISK_BYTES, RESERVED_SHARE * blocks * bsize)
  const shortage = describeSpaceShortage(free, bytes + reserve, 'volume backups')
  if (shortage !== null)
    throw new DroverError('copy.space', `${shortage}, because 10% of its disk must stay free`)
  return { freeBytes: free, diskBytes: blocks * bsize }
}

export type NewFile = {
  readonly file: string
  readonly bytes: number
  readonly content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
  /** A copy has sent it back. The other copies may lack it too, although they count as current. */
  readonly isReturned?: boolean
  /** Examines the complete file before it enters the repository. */
  readonly isWanted?: (path: string) => Promise<boolean>
}

/**
 * Adds a file durably. Throws `copy.damaged` unless the content matches the checksum in the file's name, so
 * an existing file can't be overwritten with different content.
 */
export const addFile = async (
  context: Pick<Context, 'freeBytes'>,
  repository: Repository,
  { file, bytes, content, isReturned, isWanted }: NewFile,
): Promise<void> => {
  // The records are small, and a full disk mustn't keep anyone from listing or deleting backups.
  if (!isRecordFile(file)) await requireSpace(context, repository, bytes)
  const partial = join(repository.folder, 'tmp', randomUUID())
  const path = pathIn(repository, file)
  const hash = createHash('sha256')
  const hashed = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of content) {
      hash.update(chunk)
      repository.volumes.receivedBytes += chunk.length
      yield chunk
    }
  }
  for (const folder of [partial, path].map((one) => dirname(one)))
    await mkdir(folder, { recursive: true, mode: 0o700 })
  try {
    await pipeline(hashed, createWriteStream(partial, { mode: 0o600, flush: true, highWaterMark: 1_048_576 }))
    if (hash.digest('hex') !== repositoryHashOf(file))
      throw new DroverError('copy.damaged', `${file} doesn't have the checksum in its name`)
    if ((await isWanted?.(partial)) === false) return
    await rename(partial, path)
    await fsyncPath(dirname(path))
    repository.volumes.damaged.delete(file)
    repository.volumes.storedFiles += 1
    if (isReturned === true) repository.volumes.revision += 1
  } finally {
    await rm(partial, { force: true })
  }
}

/** Reads every file, and marks those that don't have their checksum. Returns their number. */
export const scrubRepository = async (
  repository: Repository,
  { signal, progress }: Watched,
  types?: readonly string[],
): Promise<number> => {
  const { volumes } = repository
  for (const [file, bytes] of Object.entries(await listFiles(repository, types))) {
    signal.throwIfAborted()
    progress?.advance()
    const hash = createHash('sha256')
    try {
      for await (const chunk of uploadOfFile(pathIn(repository, file), { bytes, sha256: '' }).read(0, bytes))
        hash.update(chunk)
    } catch {
      if (!(await hasFile(repository, file))) continue
    }
    if (hash.digest('hex') !== repositoryHashOf(file)) markDamaged(volumes, file)
  }
  return volumes.damaged.size
}
