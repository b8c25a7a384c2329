import { createHash } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { readdir, rename, rm, stat, utimes } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { fsyncPath } from '@drover/protocol/node'
import { makePrivateFolder } from '../../backups/snapshots/backup-folders.ts'
import { PARTIAL_UPLOAD_SUFFIX } from '../../hosts/releases/artifact-cache.ts'
import type { Db } from '../../store/db.ts'
import {
  readSharedChunk,
  readSharedFileChanges,
  type SharedFileRow,
} from '../../store/postgres/shared-file-rows.ts'
import { describeSpaceShortage, freeDiskBytes, RESERVED_DISK_BYTES } from '../../system/free-space.ts'
import { isSameFile, isSharedPath, SHARED_FOLDERS } from './large-files.ts'
import { mayDeleteCopy } from '../../core/backups/deletion-rule.ts'
import { archivePathOf, inSafeOrder, lacksArchive } from '../../core/backups/file-pair.ts'
import { type BackupFailure, countFailure, isRetryDue } from '../../core/backups/backoff.ts'
import { orIfMissing } from '../../system/or-if-missing.ts'

const PAGE_SIZE = 2_000

/** Makes this machine's artifacts and backups follow the database. */
export type Follower = {
  /** Applies the changes since the last call. A file that can't be copied is left for later. */
  readonly catchUp: (signal: AbortSignal, onCopy?: (file: SharedFileRow) => void) => Promise<void>
  readonly status: () => { readonly pendingFiles: number; readonly problem: string | null }
  /** The database's files that this machine has. */
  readonly held: () => Iterable<SharedFileRow>
}

/** Yields a shared file's chunks, and throws at the end unless they have its hash. */
export async function* readSharedFile(
  db: Db,
  { content, size, sha256 }: SharedFileRow,
): AsyncGenerator<Buffer> {
  const hash = createHash('sha256')
  for (let seq = 0, read = 0; read < size; seq += 1) {
    const chunk = await readSharedChunk(db, content ?? '', seq)
    if (chunk === null) break
    hash.update(chunk)
    read += chunk.length
    yield chunk
  }
  if (hash.digest('hex') !== sha256) throw new Error('its copy in the database has the wrong checksum')
}

const copyFile = async (db: Db, row: SharedFileRow, { to, signal }: { to: string; signal: AbortSignal }) => {
  await makePrivateFolder(dirname(to))
  const free = await freeDiskBytes(dirname(to))
  const shortage = describeSpaceShortage(free, row.size + RESERVED_DISK_BYTES, 'shared files')
  if (shortage !== null) throw new Error(shortage)
  const partial = `${to}.shared${PARTIAL_UPLOAD_SUFFIX}`
  try {
    await pipeline(readSharedFile(db, row), createWriteStream(partial, { mode: 0o600, flush: true }), {
      signal,
    })
    // The time of a backup's file says when it arrived.
    await utimes(partial, new Date(), new Date(row.modified_at))
    await rename(partial, to)
    await fsyncPath(dirname(to))
  } finally {
    await rm(partial, { force: true })
  }
}

/** Yields the rows that have changed after a revision, oldest first. */
export async function* sharedFileChanges(db: Db, revision: number): AsyncGenerator<SharedFileRow> {
  for (let after = revision; ;) {
    const rows = await readSharedFileChanges(db, { folders: SHARED_FOLDERS, after, limit: PAGE_SIZE })
    yield* rows
    if (rows.length < PAGE_SIZE) return
    after = rows.at(-1)?.revision ?? after
  }
}

type Pending = { readonly row: SharedFileRow; failure?: BackupFailure }

/**
 * Whether a file is part of the last complete backup in a folder that is `behind`, because newer files have
 * yet to be copied. Each copy's checksum was verified when it was written.
 */
const isLastBackup = async (root: string, path: string, behind: ReadonlySet<string>): Promise<boolean> => {
  const folder = dirname(path)
  if (!behind.has(folder)) return false
  const names: readonly string[] = await orIfMissing(readdir(join(root, folder)), [])
  const complete = names.flatMap((name) => archivePathOf(name) ?? []).filter((name) => names.includes(name))
  const own = archivePathOf(basename(path)) ?? basename(path)
  const others = complete.filter((name) => name !== own)
  return complete.includes(own) && !mayDeleteCopy([others.map(() => 'proved')])
}

/**
 * Creates a follower, which deletes a file only if the database records its deletion. An empty or older
 * database therefore loses no backup, and the next active coordinator publishes the missing files.
 */
export const createFollower = (db: Db, root: string): Follower => {
  const pending = new Map<string, Pending>()
  const held = new Map<string, SharedFileRow>()
  let revision = 0
  const readChanges = async (): Promise<void> => {
    for await (const row of sharedFileChanges(db, revision)) {
      revision = row.revision
      pending.delete(row.path)
      held.delete(row.path)
      if (isSharedPath(row.path)) pending.set(row.path, { row })
    }
  }
  const apply = async (row: SharedFileRow, ...[signal, onCopy]: Parameters<Follower['catchUp']>) => {
    const to = join(root, row.path)
    if (row.content === null) return rm(to, { force: true })
    const found = await orIfMissing(stat(to), null)
    if (found === null || !isSameFile(found, row)) {
      onCopy?.(row)
      await copyFile(db, row, { to, signal })
    }
    held.set(row.path, row)
  }
  return {
    catchUp: async (signal, onCopy) => {
      await readChanges()
      const added = [...pending.values()].filter(({ row }) => row.content !== null)
      const behind = new Set(added.map(({ row }) => dirname(row.path)))
      for (const path of inSafeOrder([...pending.keys()], (one) => pending.get(one)?.row.content === null)) {
        signal.throwIfAborted()
        const entry = pending.get(path)
        if (entry === undefined || (entry.row.content !== null && lacksArchive(path, held))) continue
        if (entry.row.content === null && (await isLastBackup(root, path, behind))) continue
        if (!isRetryDue('standby', entry.failure, performance.now())) continue
        try {
          await apply(entry.row, signal, onCopy)
          pending.delete(path)
        } catch (error) {
          const message = `${path}: ${(error as Error).message}`
          entry.failure = { ...countFailure(entry.failure, performance.now()), message }
        }
      }
      // A file that was deleted or replaced during its copy is no failure.
      if (pending.size > 0) await readChanges()
    },
    status: () => ({
      pendingFiles: pending.size,
      problem: [...pending.values()].find(({ failure }) => failure !== undefined)?.failure?.message ?? null,
    }),
    held: () => held.values(),
  }
}
