import { readdirSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { tokensWithBinaryRight } from '../core/approval-rights.ts'
import { type ApiTokenRow, readApiTokens } from '../store/auth/api-tokens.ts'
import type { Db } from '../store/db.ts'
import { readSetting, writeSetting } from '../store/settings.ts'
import type { DataDir } from '../system/data-dir.ts'

/** Reads the operators' tokens that may approve any imported k3s binary, including expired and revoked ones. */
export const readTokensWithBinaryRight = async (db: Db): Promise<readonly ApiTokenRow[]> => {
  const cutoff = await readSetting(db, 'binary-right-cutoff')
  return cutoff === null ? [] : tokensWithBinaryRight(await readApiTokens(db), cutoff)
}

/**
 * The migration to schema 10 records the cutoff, except in releases 0.10.0 to 0.15.0. If one of those
 * releases migrated the database, this takes the time from the file name of the backup made before the
 * migration.
 */
export const recoverBinaryRightCutoff = async (db: Db, { database }: DataDir): Promise<void> => {
  if ((await readSetting(db, 'binary-right-cutoff')) !== null) return
  const prefix = `${basename(database)}.before-10-`
  const times = readdirSync(dirname(database))
    .filter((name) => name.startsWith(prefix))
    .map((name) => Number(name.slice(prefix.length)))
    .filter((time) => Number.isFinite(time))
  if (times.length > 0) await writeSetting(db, { key: 'binary-right-cutoff', value: Math.max(...times) - 1 })
}
