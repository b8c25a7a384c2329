import { randomUUID } from 'node:crypto'
import {
  closeSync,
  fsync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import Database from 'better-sqlite3'
import { DroverError } from '@drover/protocol'
import type { Db } from '../db.ts'
import { sqliteDb } from './dialect.ts'
import { applyMigrations } from './apply-migrations.ts'
import { lockFileOf } from './open-lock.ts'

const MAX_LINKS = 40
const SQLITE_HEADER = 'SQLite format 3\0'

const refuse = (to: string, why: string): never => {
  throw new DroverError('request.invalid', `${to} ${why}. Nothing was written: choose another file name.`)
}

const statOf = (path: string) => statSync(path, { throwIfNoEntry: false })

/** The real path that a write would reach, also through a link to a file that doesn't exist yet. */
const followLinks = (path: string, depth = 0): string => {
  if (depth > MAX_LINKS) refuse(path, 'is a loop of symbolic links')
  if (statOf(dirname(path))?.isDirectory() !== true) refuse(path, "is in a folder that doesn't exist")
  const real = join(realpathSync.native(dirname(path)), basename(path))
  const isLink = lstatSync(real, { throwIfNoEntry: false })?.isSymbolicLink() === true
  return isLink ? followLinks(resolve(dirname(real), readlinkSync(real)), depth + 1) : real
}

/** Compares inodes, which also covers hard links and bind mounts. */
const isSameInode = (a: string, b: string): boolean => {
  const first = statOf(a)
  const second = statOf(b)
  return first !== undefined && first.dev === second?.dev && first.ino === second.ino
}

const isSameFile = (a: string, b: string): boolean =>
  isSameInode(a, b) || (basename(a) === basename(b) && isSameInode(dirname(a), dirname(b)))

const isReplaceable = (path: string): boolean => {
  const stat = statOf(path)
  if (stat === undefined || !stat.isFile() || stat.size === 0) return stat?.isFile() ?? true
  const file = openSync(path, 'r')
  const header = Buffer.alloc(SQLITE_HEADER.length)
  readSync(file, header)
  closeSync(file)
  return header.toString('latin1') === SQLITE_HEADER
}

const filesOf = (database: string): string[] => [
  lockFileOf(database),
  ...['', '-wal', '-shm', '-journal'].map((suffix) => followLinks(database) + suffix),
]

/**
 * Returns the real path to which a backup of `database` may be written. Throws `request.invalid` for the live
 * database or its side files under any name, and for an existing file that isn't an earlier backup.
 */
const resolveBackupTarget = (to: string, database?: string): string => {
  const target = followLinks(to)
  if (database !== undefined && filesOf(database).some((file) => isSameFile(target, file)))
    refuse(to, "is a part of the coordinator's live database")
  if (!isReplaceable(target)) refuse(to, "exists and isn't a database backup")
  if ((statOf(`${target}-wal`)?.size ?? 0) > 0) refuse(to, `is a database in use: ${target}-wal exists`)
  return target
}

/** An open database and the path of its native binding, which a bundle can't look up in a package. */
export type SqliteSource = { readonly raw: Database.Database; readonly nativeBinding?: string | undefined }

/** Returns the better-sqlite3 option for a native binding shipped next to the program, if there is one. */
export const nativeBindingOption = (nativeBinding: string | undefined): { nativeBinding?: string } =>
  nativeBinding === undefined ? {} : { nativeBinding }

/** Sets `is-backup`, in any schema version. */
export const markAsBackup = (raw: Database.Database): void =>
  void raw.prepare("insert or replace into setting (key, value) values (?, 'true')").run('is-backup')

const PARTIAL_PREFIX = '.drover-backup-'
const STALE_MS = 3_600_000

/** Removes temporary files more than an hour old, which killed backups leave behind. */
const removeStalePartials = (folder: string): void => {
  for (const name of readdirSync(folder).filter((one) => one.startsWith(PARTIAL_PREFIX))) {
    const modifiedAt = statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? Infinity
    if (modifiedAt < Date.now() - STALE_MS) rmSync(join(folder, name), { force: true })
  }
}

/** `liveFile` is the path of the data directory's SQLite database, which a backup must never replace. */
export type BackupOptions = { readonly nativeBinding?: string | undefined; readonly liveFile?: string }

type BackupSteps = {
  readonly write: (partial: string) => Promise<unknown>
  readonly prepare: (copy: Database.Database) => void
  /** Set if `write` has verified what it wrote. */
  readonly isVerified?: boolean
}

/**
 * Writes a backup and verifies it. The file is renamed into place only when complete, so a failure leaves an
 * earlier file with that name unchanged.
 */
const writeBackup = async (
  to: string,
  { write, prepare, isVerified = false }: BackupSteps,
  { nativeBinding, liveFile }: BackupOptions,
): Promise<void> => {
  const target = resolveBackupTarget(to, liveFile)
  removeStalePartials(dirname(target))
  const partial = join(dirname(target), `${PARTIAL_PREFIX}${randomUUID()}`)
  const file = openSync(partial, 'wx', 0o600)
  try {
    await write(partial)
    const copy = new Database(partial, nativeBindingOption(nativeBinding))
    try {
      const result = isVerified ? 'ok' : copy.pragma('integrity_check(1)', { simple: true })
      if (result !== 'ok') throw new DroverError('internal', `the backup ${to} is damaged: ${String(result)}`)
      // Without a write-ahead log, closing can't leave a part of the copy in a second file.
      copy.pragma('journal_mode = DELETE')
      prepare(copy)
    } finally {
      copy.close()
    }
    await promisify(fsync)(file)
    renameSync(partial, target)
  } finally {
    closeSync(file)
    for (const suffix of ['', '-wal', '-shm', '-journal']) rmSync(partial + suffix, { force: true })
  }
}

/** Writes a consistent backup with SQLite's online backup. `prepare` may modify the backup. */
export const writeSqliteBackup = (
  { raw, nativeBinding }: SqliteSource,
  to: string,
  prepare: BackupSteps['prepare'] = () => undefined,
): Promise<void> =>
  writeBackup(to, { write: (partial) => raw.backup(partial), prepare }, { nativeBinding, liveFile: raw.name })

/**
 * Writes a SQLite backup of another kind of database. `fill` gets an empty SQLite database at schema
 * `version`, and must verify the rows that it writes. SQLite's integrity check is skipped, because on a large
 * database it would block the event loop for long enough to lose the PostgreSQL lock.
 */
export const writeCopiedBackup = (
  to: string,
  fill: (copy: Db) => Promise<unknown>,
  options: BackupOptions & { readonly version: number },
): Promise<void> => {
  const write = async (partial: string): Promise<void> => {
    const raw = new Database(partial, nativeBindingOption(options.nativeBinding))
    try {
      // Skip the syncs while writing. The complete file is synced once, before it is renamed into place.
      raw.pragma('synchronous = OFF')
      applyMigrations(raw, options.version)
      await fill(sqliteDb(raw))
    } finally {
      raw.close()
    }
  }
  return writeBackup(to, { write, prepare: markAsBackup, isVerified: true }, options)
}
