import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Home } from './home.ts'
import { stateFault } from './state-fault.ts'
import { type Opened, openSqlite, type OpenOptions } from './store/sqlite/open.ts'

/**
 * Opens the coordinator's database. If it is damaged, the error names the database backup to restore. A
 * missing or empty file is also refused when backups exist, because SQLite would silently start a new
 * database without hosts and clusters.
 */
export const openDatabase = async (home: Home, options: OpenOptions): Promise<Opened> => {
  const { database, backups } = home
  const newest = newestIn(backups)
  const back = `Go back to a backup: sudo drover-coordinator restore ${newest ?? `${backups}/FILE`}`
  if (newest !== null && isBare(database) && isBare(`${database}-wal`))
    throw stateFault(
      database,
      existsSync(database) ? 'is empty' : 'is missing',
      `${back}\nTo begin without hosts and clusters instead, move ${backups} away.`,
    )
  try {
    return await openSqlite(database, options)
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    if (!/^SQLITE_(?:CORRUPT|NOTADB)/.test(code)) throw error
    throw stateFault(database, `is damaged (${message})`, back)
  }
}

const isBare = (file: string): boolean => !existsSync(file) || statSync(file).size === 0

const newestIn = (folder: string): string | null => {
  if (!existsSync(folder)) return null
  const found = readdirSync(folder)
    .filter((name) => name.endsWith('.db'))
    .map((name) => ({ path: join(folder, name), at: statSync(join(folder, name)).mtimeMs }))
    .toSorted((a, b) => b.at - a.at)
  return found[0]?.path ?? null
}
