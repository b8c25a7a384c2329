import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { DataDir } from '../system/data-dir.ts'
import { dataFileError } from '../system/data-file-error.ts'
import { type OpenedDatabase, openSqlite, type OpenDatabaseOptions } from '../store/sqlite/open.ts'

/**
 * Opens the coordinator's database. If it is damaged, the error names the database backup to restore. A
 * missing or empty file is also refused when backups exist, because SQLite would silently start a new
 * database without hosts and clusters.
 */
export const openDatabase = async (home: DataDir, options: OpenDatabaseOptions): Promise<OpenedDatabase> => {
  const { database, backups } = home
  const newest = newestBackupIn(backups)
  const restoreHint = `Restore a backup: sudo drover-coordinator restore ${newest ?? `${backups}/FILE`}`
  if (newest !== null && isMissingOrEmpty(database) && isMissingOrEmpty(`${database}-wal`))
    throw dataFileError(
      database,
      existsSync(database) ? 'is empty' : 'is missing',
      `${restoreHint}\nTo start without hosts and clusters instead, move ${backups} away.`,
    )
  try {
    return await openSqlite(database, options)
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    if (!/^SQLITE_(?:CORRUPT|NOTADB)/.test(code)) throw error
    throw dataFileError(database, `is damaged (${message})`, restoreHint)
  }
}

const isMissingOrEmpty = (file: string): boolean => !existsSync(file) || statSync(file).size === 0

const newestBackupIn = (folder: string): string | null => {
  if (!existsSync(folder)) return null
  const found = readdirSync(folder)
    .filter((name) => name.endsWith('.db'))
    .map((name) => ({ path: join(folder, name), at: statSync(join(folder, name)).mtimeMs }))
    .toSorted((a, b) => b.at - a.at)
  return found[0]?.path ?? null
}
