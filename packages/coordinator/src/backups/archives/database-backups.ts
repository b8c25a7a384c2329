import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { DroverError, HOUR_MS, type Ms } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { describeSpaceShortage } from '../../system/free-space.ts'
import { readDatabaseBytes } from '../../store/catalog.ts'
import { clearOldRequestAnswers } from '../../store/requests.ts'

const MAX_BACKUPS = 24

/** Writes a complete, verified backup of the database to a file. */
export type WriteDatabaseBackup = (file: string) => Promise<void>
type BackupContext = Pick<Context, 'dataDir' | 'db' | 'freeBytes' | 'now'>

const listBackups = async (dataDir: Context['dataDir']): Promise<string[]> =>
  (await readdir(dataDir.backups)).filter((name) => /^drover-.*\.db$/.test(name)).toSorted()

/**
 * Writes a database backup and retains the newest 24. Old backups are deleted first, and more of them if disk
 * space is short, but never the newest one. Throws `storage.full` if there is still too little space. Returns
 * the file's path.
 */
export const backUpDatabase = async (
  { dataDir, db, freeBytes, now }: BackupContext,
  backup: WriteDatabaseBackup,
): Promise<string> => {
  const old = await listBackups(dataDir)
  const remove = (name: string): Promise<void> => rm(join(dataDir.backups, name))
  for (const name of old.splice(0, old.length - (MAX_BACKUPS - 1))) await remove(name)
  // Require space for one backup and for the database to double. This scales with the database, so it also
  // works on small disks.
  const needed = 2 * (await readDatabaseBytes({ db, dataDir }))
  const spaceShortage = async (): Promise<string | null> =>
    describeSpaceShortage(await freeBytes(dataDir.backups), needed, 'a backup of its database')
  while (old.length > 1 && (await spaceShortage()) !== null) await remove(old.shift() ?? '')
  const shortage = await spaceShortage()
  if (shortage !== null) throw new DroverError('storage.full', shortage)
  const file = join(dataDir.backups, nextBackupFileName(old.at(-1), now()))
  await backup(file)
  await clearOldRequestAnswers(db, now() - HOUR_MS)
  return file
}

const backupFileName = (at: number): string =>
  `drover-${new Date(at).toISOString().replaceAll(/[:.]/g, '-')}.db`

/** Backups are ordered by file name, so the new name must sort last even if the clock was set back. */
const nextBackupFileName = (newest: string | undefined, now: number): string => {
  const name = backupFileName(now)
  if (newest === undefined || name > newest) return name
  const [, day = '', hour = '', minute = '', second = '', ms = ''] =
    /^drover-(.{10})T(..)-(..)-(..)-(...)Z/.exec(newest) ?? []
  const before = Date.parse(`${day}T${hour}:${minute}:${second}.${ms}Z`)
  return backupFileName(Number.isNaN(before) ? now : before + 1)
}

/**
 * Reads the age of the newest database backup. Going by the file's age means that frequent restarts neither
 * prevent backups nor push the older ones out.
 */
export const readDatabaseBackupAge = async ({
  dataDir,
  wallTime,
}: Pick<Context, 'dataDir' | 'wallTime'>): Promise<Ms> => {
  const newest = (await listBackups(dataDir)).at(-1)
  const writtenAt = newest === undefined ? 0 : (await stat(join(dataDir.backups, newest))).mtimeMs
  return Math.abs(wallTime() - writtenAt)
}
