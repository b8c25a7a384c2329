import { createHash, randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import type { Db } from '../../store/db.ts'
import {
  deleteSharedContent,
  type NewSharedFile,
  pruneSharedDeletions,
  readUnusedContents,
  writeSharedChunk,
  writeSharedFile,
} from '../../store/postgres/shared-file-rows.ts'
import { createFolderLister, isSameFile, isSharedPath } from './large-files.ts'
import { inSafeOrder, lacksArchive } from '../../core/backups/file-pair.ts'
import { orIfMissing } from '../../system/or-if-missing.ts'

/** Each chunk is a statement of its own, so other queries wait for one chunk at most. */
const CHUNK_BYTES = 262_144
const DELETION_TTL_MS = 30 * 86_400_000

/** Makes the database follow the active coordinator's artifacts and backups. */
export type Publisher = {
  /** Stores these files, or their deletion if they don't exist. The paths are absolute. */
  readonly publish: (paths: readonly string[]) => Promise<void>
  /** Publishes every file that has appeared or disappeared. */
  readonly publishAll: (signal: AbortSignal, onFile?: (path: string) => void) => Promise<void>
  /** Frees what interrupted writes and old deletions have left in the database. */
  readonly cleanUp: () => Promise<void>
}

type PublisherState = {
  readonly db: Db
  readonly root: string
  /** The files that are both here and in the database, by folder and path. */
  readonly shared: Map<string, Map<string, NewSharedFile>>
  /** The contents that are being written. */
  readonly writing: Set<string>
}

const sharedIn = ({ shared }: PublisherState, folder: string): Map<string, NewSharedFile> =>
  shared.getOrInsertComputed(folder, () => new Map<string, NewSharedFile>())

const writeChunks = async (
  { db }: PublisherState,
  { file, content }: { readonly file: FileHandle; readonly content: string },
  signal?: AbortSignal,
): Promise<Pick<NewSharedFile, 'size' | 'sha256'>> => {
  const hash = createHash('sha256')
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  for (let seq = 0, size = 0; ; seq += 1) {
    signal?.throwIfAborted()
    const data = buffer.subarray(0, (await file.read(buffer, 0, CHUNK_BYTES, size)).bytesRead)
    if (data.length === 0) return { size, sha256: hash.digest('hex') }
    hash.update(data)
    size += data.length
    await writeSharedChunk(db, { content, seq, data })
  }
}

const record = async (publishing: PublisherState, row: NewSharedFile): Promise<void> => {
  const files = sharedIn(publishing, dirname(row.path))
  const replaced = files.get(row.path)?.content ?? null
  await writeSharedFile(publishing.db, row)
  if (row.content === null) files.delete(row.path)
  else files.set(row.path, row)
  if (replaced !== null) await deleteSharedContent(publishing.db, replaced)
}

const publishFile = async (publishing: PublisherState, path: string, signal?: AbortSignal): Promise<void> => {
  const before = sharedIn(publishing, dirname(path)).get(path)
  const file = await orIfMissing(open(join(publishing.root, path)), null)
  if (file === null) {
    if (before !== undefined)
      await record(publishing, { path, content: null, size: 0, sha256: '', modified_at: 0 })
    return
  }
  const content = randomUUID()
  publishing.writing.add(content)
  try {
    const found = await file.stat()
    if (!found.isFile() || (before !== undefined && isSameFile(found, before))) return
    const written = await writeChunks(publishing, { file, content }, signal).catch(async (error: unknown) => {
      await deleteSharedContent(publishing.db, content)
      throw error
    })
    await record(publishing, { path, content, ...written, modified_at: Math.round(found.mtimeMs) })
  } finally {
    publishing.writing.delete(content)
    await file.close()
  }
}

const changesIn = (
  files: ReadonlyMap<string, NewSharedFile>,
  listed: readonly string[],
): readonly string[] => {
  const present = new Set(listed)
  const deleted = [...files.keys()].filter((path) => !present.has(path))
  const added = listed.filter((path) => !files.has(path) && isSharedPath(path))
  return inSafeOrder([...deleted, ...added], (path) => !present.has(path))
}

/**
 * `held` lists the database's files that this machine has. Only these files can count as deleted, so that a
 * new active coordinator that couldn't copy a file doesn't delete it everywhere.
 */
export const createPublisher = (db: Db, root: string, held: Iterable<NewSharedFile>): Publisher => {
  const publishing: PublisherState = { db, root, shared: new Map(), writing: new Set() }
  for (const row of held) sharedIn(publishing, dirname(row.path)).set(row.path, row)
  const listFolders = createFolderLister(root)
  const published = new WeakSet<readonly string[]>()
  const running = new Map<string, Promise<void>>()
  const publishOne = async (path: string, signal?: AbortSignal): Promise<void> => {
    while (running.has(path)) await running.get(path)?.catch(() => undefined)
    const shared = sharedIn(publishing, dirname(path))
    if (lacksArchive(path, shared) && !shared.has(path)) return
    const job = publishFile(publishing, path, signal).finally(() => running.delete(path))
    running.set(path, job)
    await job
  }
  return {
    publish: async (paths) => {
      const shared = paths.map((one) => relative(root, one)).filter(isSharedPath)
      for (const path of inSafeOrder(shared, (one) => !existsSync(join(root, one)))) await publishOne(path)
    },
    publishAll: async (signal, onFile) => {
      const errors: unknown[] = []
      for (const [folder, listed] of await listFolders()) {
        if (published.has(listed)) continue
        const errorsBefore = errors.length
        for (const path of changesIn(sharedIn(publishing, folder), listed)) {
          signal.throwIfAborted()
          onFile?.(path)
          await publishOne(path, signal).catch((error: unknown) => errors.push(error))
        }
        if (errors.length === errorsBefore) published.add(listed)
      }
      if (errors.length > 0) throw errors[0]
    },
    cleanUp: async () => {
      // Skip the clean-up during a write. Content that is completed while the list is read mustn't count as
      // unused.
      if (publishing.writing.size > 0) return
      const unused = (await readUnusedContents(db)).filter((content) => !publishing.writing.has(content))
      for (const content of unused) await deleteSharedContent(db, content)
      await pruneSharedDeletions(db, DELETION_TTL_MS)
    },
  }
}
