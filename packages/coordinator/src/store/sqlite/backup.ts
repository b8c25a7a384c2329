import { randomUUID } from 'node:crypto'
import { closeSync, fsyncSync, openSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import Database from 'better-sqlite3'
import { DroverError } from '@drover/protocol'
import { resolveBackupTarget } from './backup-target.ts'

/** An open database and the path of its native binding, which a bundle can't look up in a package. */
export type SqliteSource = { readonly raw: Database.Database; readonly nativeBinding?: string | undefined }

/** Returns the better-sqlite3 option for a native binding shipped next to the program, if there is one. */
export const nativeBindingOption = (nativeBinding: string | undefined): { nativeBinding?: string } =>
  nativeBinding === undefined ? {} : { nativeBinding }

/**
 * The setting that marks a database file as a backup. A coordinator that starts on such a file pauses runs
 * and automatic changes until an admin confirms the restore.
 */
export const IS_BACKUP_SETTING = 'is-backup'

/** Sets {@link IS_BACKUP_SETTING}, in any schema version. */
export const markAsBackup = (raw: Database.Database): void =>
  void raw.prepare("insert or replace into setting (key, value) values (?, 'true')").run(IS_BACKUP_SETTING)

const PARTIAL_PREFIX = '.drover-backup-'
const STALE_MS = 3_600_000

/** Removes temporary files more than an hour old, which killed backups leave behind. */
const removeStalePartials = (folder: string): void => {
  for (const name of readdirSync(folder).filter((one) => one.startsWith(PARTIAL_PREFIX))) {
    const modifiedAt = statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? Infinity
    if (modifiedAt < Date.now() - STALE_MS) rmSync(join(folder, name), { force: true })
  }
}

/**
 * Writes a consistent backup with SQLite's online backup, and verifies it. The file is renamed into place
 * only when complete, so a failure leaves an earlier file with that name unchanged. `prepare` may modify the
 * backup.
 */
export const writeSqliteBackup = async (
  { raw, nativeBinding }: SqliteSource,
  to: string,
  prepare: (copy: Database.Database) => void = () => undefined,
): Promise<void> => {
  const target = resolveBackupTarget(to, raw.name)
  removeStalePartials(dirname(target))
  const partial = join(dirname(target), `${PARTIAL_PREFIX}${randomUUID()}`)
  const file = openSync(partial, 'wx', 0o600)
  try {
    await raw.backup(partial)
    const copy = new Database(partial, nativeBindingOption(nativeBinding))
    try {
      const result = copy.pragma('integrity_check(1)', { simple: true })
      if (result !== 'ok') throw new DroverError('internal', `the backup ${to} is damaged: ${String(result)}`)
      // Without a write-ahead log, closing can't leave a part of the copy in a second file.
      copy.pragma('journal_mode = DELETE')
      prepare(copy)
    } finally {
      copy.close()
    }
    fsyncSync(file)
    renameSync(partial, target)
  } finally {
    closeSync(file)
    for (const suffix of ['', '-wal', '-shm', '-journal']) rmSync(partial + suffix, { force: true })
  }
}
