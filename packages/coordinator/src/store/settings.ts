import type { Selectable } from 'kysely'
import type { Db } from './db.ts'
import { JSON_VERSION, parseStoredJson } from './json/index.ts'
import type { Schema } from './schema.ts'
import { type SettingName, SETTINGS, type SettingValue } from './setting-table.ts'
import { transact } from './transact.ts'

/** A setting that exists once per host, cluster or token has the key `NAME/ID`, with the ID of its owner. */
type SettingKey<N extends SettingName> = N | `${N}/${string}`
type NameOf<K> = K extends `${infer N extends SettingName}/${string}` ? N : K & SettingName

/** A key and its value, which is stored as JSON. */
export type Setting = {
  [N in SettingName]: { readonly key: SettingKey<N>; readonly value: SettingValue<N> }
}[SettingName]

const parseSetting = <N extends SettingName>({
  key,
  value,
  json_version: version,
}: Selectable<Schema['setting']>): SettingValue<N> => {
  const name = key.split('/')[0] as N
  const document = { name: `setting ${name}`, schema: SETTINGS[name].schema }
  return parseStoredJson<unknown>(document, value, { table: 'setting', id: key, version }) as SettingValue<N>
}

export const readSetting = async <K extends SettingKey<SettingName>>(
  db: Db,
  key: K,
): Promise<SettingValue<NameOf<K>> | null> => {
  const row = await db
    .selectFrom('setting')
    .selectAll()
    .where('key', '=', key as string)
    .executeTakeFirst()
  return row === undefined ? null : parseSetting<NameOf<K>>(row)
}

/**
 * Reads a setting, or returns its default if it isn't stored. Only for settings that are maps or that have a
 * default for every field.
 */
export const readSettingOrDefault = async <
  N extends
    | 'agent-updates'
    | 'backup-hosts'
    | 'backup-holders'
    | 'drills'
    | 'free-space'
    | 'k3s-releases'
    | 'kubeconfigs'
    | 'mutes'
    | 'volume-repositories',
>(
  db: Db,
  name: N,
): Promise<SettingValue<N>> =>
  ((await readSetting(db, name)) ?? SETTINGS[name].schema.parse({})) as SettingValue<N>

const KEYS_PER_QUERY = 500

/** Reads the settings `NAME/ID` for these IDs, by ID. */
export const readSettingsById = async <N extends SettingName>(
  db: Db,
  name: N,
  ids: readonly string[],
): Promise<ReadonlyMap<string, SettingValue<N>>> => {
  const values = new Map<string, SettingValue<N>>()
  for (let at = 0; at < ids.length; at += KEYS_PER_QUERY) {
    const keys = ids.slice(at, at + KEYS_PER_QUERY).map((id) => `${name}/${id}`)
    for (const row of await db.selectFrom('setting').selectAll().where('key', 'in', keys).execute())
      values.set(row.key.slice(name.length + 1), parseSetting<N>(row))
  }
  return values
}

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
    const epoch = ((await readSetting(trx, 'epoch')) ?? 0) + 1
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
 * Raises the stored start counter (epoch) to the highest that a host has reported. Returns both values as
 * they were before.
 */
export const raiseEpochToHighestSeen = (db: Db): Promise<{ readonly epoch: number; readonly seen: number }> =>
  transact(db, async (trx) => {
    const epoch = (await readSetting(trx, 'epoch')) ?? 0
    const seen = (await readSetting(trx, 'epoch-seen')) ?? 0
    if (seen > epoch) await writeSetting(trx, { key: 'epoch', value: seen })
    return { epoch, seen }
  })
