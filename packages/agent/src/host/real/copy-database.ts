import { chmod, open, unlink } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { DroverError } from '@drover/protocol'
import { fsyncPath } from '@drover/protocol/node'
import type { DatabaseCopyRequest } from '../sqlite.ts'
import { KINE_OBJECT_KEYS_SQL } from '../../core/snapshots/meta.ts'
import { nullIfMissing } from './errno.ts'

/** The pages to copy before yielding to other work: 4 MiB with 4 KiB pages. */
const PAGES_PER_STEP = 1024

type Sqlite = typeof import('node:sqlite')

/**
 * Copies a database with SQLite's backup API in one read transaction, so that writers can't corrupt or
 * restart the copy. It then makes the copy self-contained (no WAL), verifies it and runs the count query.
 * `root` is prefixed to every path.
 */
export const copyDatabase = async (
  root: string,
  { from, to, count }: DatabaseCopyRequest,
): Promise<number> => {
  const sqlite = await import('node:sqlite') // Imported lazily because it costs several MB, and only short-lived processes copy databases.
  const target = `${root}${to}`
  await createEmptyFile(target)
  try {
    await backUp(sqlite, `${root}${from}`, target)
    const counted = verifyAndCount(sqlite, target, count)
    await chmod(target, 0o600)
    await fsyncPath(target)
    await fsyncPath(dirname(target))
    return counted
  } catch (error) {
    throw toDroverError(error, from)
  }
}

/** Creates a new, empty file owned by the agent, after deleting anything that a crash left under that name. */
const createEmptyFile = async (path: string): Promise<void> => {
  for (const suffix of ['', '-journal', '-wal', '-shm']) await nullIfMissing(unlink(`${path}${suffix}`))
  await (await open(path, 'wx', 0o600)).close()
}

const backUp = async (sqlite: Sqlite, from: string, to: string): Promise<void> => {
  using source = new sqlite.DatabaseSync(from, { readOnly: true, timeout: 10_000 })
  source.exec('BEGIN; SELECT count(*) FROM sqlite_schema')
  await sqlite.backup(source, to, { rate: PAGES_PER_STEP })
}

const verifyAndCount = (sqlite: Sqlite, path: string, count: string): number => {
  using copy = new sqlite.DatabaseSync(path)
  copy.exec('PRAGMA journal_mode = DELETE')
  const [result] = values(copy, 'PRAGMA quick_check(1)')
  if (result !== 'ok')
    throw new DroverError(
      'snapshot.damaged',
      `SQLite reports a fault in the copied database: ${String(result)}`,
    )
  return Number(values(copy, count)[0])
}

/**
 * Returns the object keys in an idle kine database, oldest first. `root` is prefixed to the path. Throws
 * DroverError snapshot.damaged.
 */
export const readKineObjectKeys = async (root: string, path: string): Promise<readonly string[]> => {
  const sqlite = await import('node:sqlite')
  try {
    using database = new sqlite.DatabaseSync(`${root}${path}`, { readOnly: true })
    return Array.from(database.prepare(KINE_OBJECT_KEYS_SQL).iterate(), (row) => String(row['name']))
  } catch (error) {
    throw toDroverError(error, path)
  }
}

const values = (database: DatabaseSync, query: string): readonly unknown[] =>
  Object.values(database.prepare(query).get() ?? {})

const CORRUPTION_CODES = new Set([1, 11, 26]) // SQLITE_ERROR (no such table), SQLITE_CORRUPT, SQLITE_NOTADB
const SQLITE_FULL = 13

/** The low byte of SQLite's extended error code is the primary code. */
const codeOf = (error: unknown): number =>
  error instanceof Error && 'errcode' in error && typeof error.errcode === 'number'
    ? error.errcode & 0xff
    : -1

const toDroverError = (error: unknown, from: string): unknown => {
  if (error instanceof DroverError || !(error instanceof Error)) return error
  const code = codeOf(error)
  const isFull = code === SQLITE_FULL || ('code' in error && error.code === 'ENOSPC')
  if (isFull)
    return new DroverError('step.space', `the disk is full: there is no room for the copy of ${from}`, {
      cause: error,
    })
  return CORRUPTION_CODES.has(code)
    ? new DroverError('snapshot.damaged', `${from} can't be copied: ${error.message}`, { cause: error })
    : error
}
