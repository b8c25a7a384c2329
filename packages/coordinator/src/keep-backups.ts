import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { DroverError } from '@drover/protocol'
import type { Context } from './context.ts'
import { tooLittle } from './free-space.ts'
import { repeat } from './repeat.ts'
import { forgetAnswers } from './store/requests.ts'

const HOUR = 3_600_000
const KEPT = 24

/** Writes a whole, verified copy of the database to a file. */
type Backup = (file: string) => Promise<void>
type Place = Pick<Context, 'home' | 'db' | 'freeBytes' | 'now'>

/**
 * Writes a copy of the database beside the newest ones of before, 24 in all. Old ones go first, and more of
 * them where the disk has little room, so that the newest but one stays until there is a newer; throws
 * storage.full where that is not enough.
 */
export const backUp = async ({ home, db, freeBytes, now }: Place, backup: Backup): Promise<void> => {
  const old = (await readdir(home.backups)).filter((name) => /^drover-.*\.db$/.test(name)).toSorted()
  const remove = (name: string): Promise<void> => rm(join(home.backups, name))
  for (const name of old.splice(0, old.length - (KEPT - 1))) await remove(name)
  // One copy, and room for the database to grow by as much: it is small also where the disk is.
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

/** Names are sorted by time: where the clock was set back, the newest still has to be the last. */
const nameAfter = (newest: string | undefined, now: number): string => {
  const name = nameOf(now)
  if (newest === undefined || name > newest) return name
  const [, day = '', hour = '', minute = '', second = '', ms = ''] =
    /^drover-(.{10})T(..)-(..)-(..)-(...)Z/.exec(newest) ?? []
  const before = Date.parse(`${day}T${hour}:${minute}:${second}.${ms}Z`)
  return nameOf(Number.isNaN(before) ? now : before + 1)
}

/** Backs the database up every hour; returns how to stop. */
export const keepBackups = (context: Context, backup: Backup): (() => Promise<void>) =>
  repeat(context, { everyMs: HOUR, failure: 'hourly backup failed' }, () => backUp(context, backup))
