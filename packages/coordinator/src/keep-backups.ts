import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { DroverError } from '@drover/protocol'
import type { Context } from './context.ts'
import { tooLittle } from './free-space.ts'
import { forgetAnswers } from './store/requests.ts'

const HOUR = 3_600_000
const KEPT = 24

/** Writes a complete, verified backup of the database to a file. */
export type Backup = (file: string) => Promise<void>
type Place = Pick<Context, 'home' | 'db' | 'freeBytes' | 'now'>

const listBackups = async (home: Context['home']): Promise<string[]> =>
  (await readdir(home.backups)).filter((name) => /^drover-.*\.db$/.test(name)).toSorted()

/**
 * Writes a database backup and retains the newest 24. Old backups are deleted first, and more of them if disk
 * space is short, but never the newest one. Throws `storage.full` if there is still too little space.
 */
export const backUp = async ({ home, db, freeBytes, now }: Place, backup: Backup): Promise<void> => {
  const old = await listBackups(home)
  const remove = (name: string): Promise<void> => rm(join(home.backups, name))
  for (const name of old.splice(0, old.length - (KEPT - 1))) await remove(name)
  // Require space for one backup and for the database to double. This scales with the database, so it also
  // works on small disks.
  const needed = 2 * (await stat(home.database)).size
  const missing = async (): Promise<string | null> =>
    tooLittle(await freeBytes(home.backups), needed, 'a backup of its database')
  while (old.length > 1 && (await missing()) !== null) await remove(old.shift() ?? '')
  const said = await missing()
  if (said !== null) throw new DroverError('storage.full', said)
  await backup(join(home.backups, nameAfter(old.at(-1), now())))
  await forgetAnswers(db, now() - HOUR)
}

const nameOf = (at: number): string => `drover-${new Date(at).toISOString().replaceAll(/[:.]/g, '-')}.db`

/** Backups are ordered by file name, so the new name must sort last even if the clock was set back. */
const nameAfter = (newest: string | undefined, now: number): string => {
  const name = nameOf(now)
  if (newest === undefined || name > newest) return name
  const [, day = '', hour = '', minute = '', second = '', ms = ''] =
    /^drover-(.{10})T(..)-(..)-(..)-(...)Z/.exec(newest) ?? []
  const before = Date.parse(`${day}T${hour}:${minute}:${second}.${ms}Z`)
  return nameOf(Number.isNaN(before) ? now : before + 1)
}

/**
 * Backs the database up unless the newest backup is less than an hour old. Going by the file's age means that
 * frequent restarts neither prevent backups nor push the older ones out.
 */
export const backUpHourly = async (
  context: Place & Pick<Context, 'wallTime'>,
  backup: Backup,
): Promise<void> => {
  const newest = (await listBackups(context.home)).at(-1)
  const writtenAt = newest === undefined ? 0 : (await stat(join(context.home.backups, newest))).mtimeMs
  if (Math.abs(context.wallTime() - writtenAt) >= HOUR) await backUp(context, backup)
}
