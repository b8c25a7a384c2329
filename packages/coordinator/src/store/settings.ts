import type { Db } from './db.ts'
import { JSON_VERSION, parseStoredJson, settingDocument } from './json/index.ts'
import { transact } from './transact.ts'
import type { SettingName } from './restore-policies.ts'

/** A stored setting, or null. `T` is the type that `json/documents.ts` validates for this key. */
export const readSetting = async <T>(db: Db, key: string): Promise<T | null> => {
  const row = await db.selectFrom('setting').selectAll().where('key', '=', key).executeTakeFirst()
  if (row === undefined) return null
  return parseStoredJson(settingDocument(key), row.value, {
    table: 'setting',
    id: key,
    version: row.json_version,
  }) as T
}

/**
 * The setting that marks a database as a backup. A coordinator that starts on it pauses runs and automatic
 * changes until an admin confirms the restore.
 */
export const IS_BACKUP_SETTING = 'is-backup'

/** A key and its value, which is stored as JSON. A new key needs a restore policy. */
export type Setting = { readonly key: SettingName | `${SettingName}/${string}`; readonly value: unknown }

export const writeSetting = async (db: Db, { key, value }: Setting): Promise<void> => {
  const row = { key, value: JSON.stringify(value), json_version: JSON_VERSION }
  await db
    .insertInto('setting')
    .values(row)
    .onConflict((on) => on.column('key').doUpdateSet(row))
    .execute()
}

/**
 * Increments and returns the epoch, which counts the coordinator's starts. Hosts refuse steps from an older
 * epoch.
 */
export const incrementEpoch = async (db: Db): Promise<number> =>
  transact(db, async (trx) => {
    const epoch = ((await readSetting<number>(trx, 'epoch')) ?? 0) + 1
    await writeSetting(trx, { key: 'epoch', value: epoch })
    return epoch
  })

/**
 * A fencing token: the highest sequence number sent with any step for a resource such as a host. The host
 * refuses lower ones.
 */
export type Fence = { readonly resource: string; readonly value: number }

/** Reads the last sequence number (fence) sent with a step for a resource, or 0 if none was sent yet. */
export const readFence = async (db: Db, resource: string): Promise<number> =>
  (await db.selectFrom('fence').select('value').where('resource', '=', resource).executeTakeFirst())?.value ??
  0

/**
 * Stores a resource's latest step sequence number (fence). Commit it together with the step orders that carry
 * it.
 */
export const writeFence = async (db: Db, { resource, value }: Fence): Promise<void> => {
  await db
    .insertInto('fence')
    .values({ resource, value })
    .onConflict((on) => on.column('resource').doUpdateSet({ value }))
    .execute()
}

/**
 * The setting that stores the highest coordinator start counter (epoch) reported by a host, if it is above
 * this coordinator's own.
 */
export const EPOCH_SEEN_SETTING = 'epoch-seen'

/**
 * Raises the stored start counter (epoch) to the highest that a host has reported. Returns both values as
 * they were before.
 */
export const raiseEpochToHighestSeen = (db: Db): Promise<{ readonly epoch: number; readonly seen: number }> =>
  transact(db, async (trx) => {
    const epoch = (await readSetting<number>(trx, 'epoch')) ?? 0
    const seen = (await readSetting<number>(trx, EPOCH_SEEN_SETTING)) ?? 0
    if (seen > epoch) await writeSetting(trx, { key: 'epoch', value: seen })
    return { epoch, seen }
  })
