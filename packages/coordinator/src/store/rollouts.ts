import { compareNames } from '@drover/protocol'
import type { Selectable } from 'kysely'
import type { Rollout, RolloutHeader, RolloutItem } from '../core/rollouts/rollout.ts'
import type { Db } from './db.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson } from './json/index.ts'
import type { Schema } from './schema.ts'

/** A rollout's new value, and those of its items that have changed. */
export type RolloutChange = { readonly rollout: Rollout; readonly changedItems: readonly RolloutItem[] }

const ROWS_PER_INSERT = 100

export const writeRollout = async (db: Db, { rollout, changedItems }: RolloutChange): Promise<void> => {
  const { items: _items, ...header } = rollout
  const columns = {
    approved_at: header.approvedAt,
    ended_at: header.endedAt,
    body: JSON.stringify(header),
    json_version: JSON_VERSION,
  }
  await db
    .insertInto('rollout')
    .values({ id: header.id, created_at: header.createdAt, ...columns })
    .onConflict((on) => on.column('id').doUpdateSet(columns))
    .execute()
  for (let from = 0; from < changedItems.length; from += ROWS_PER_INSERT)
    await db
      .insertInto('rollout_item')
      .values(
        changedItems.slice(from, from + ROWS_PER_INSERT).map((item) => ({
          rollout_id: header.id,
          name: item.name,
          state: item.state,
          cluster_uid: item.uid,
          forecast_id: item.plan,
          body: JSON.stringify(item),
          json_version: JSON_VERSION,
        })),
      )
      .onConflict((on) =>
        on.columns(['rollout_id', 'name']).doUpdateSet((by) => ({
          state: by.ref('excluded.state'),
          cluster_uid: by.ref('excluded.cluster_uid'),
          forecast_id: by.ref('excluded.forecast_id'),
          body: by.ref('excluded.body'),
          json_version: JSON_VERSION,
        })),
      )
      .execute()
}

const headerOf = ({ id, body, json_version: version }: Selectable<Schema['rollout']>): RolloutHeader =>
  parseStoredJson(JSON_DOCUMENTS.rollout, body, { table: 'rollout', id, version })

const withItems = async (db: Db, header: RolloutHeader): Promise<Rollout> => {
  const rows = await db.selectFrom('rollout_item').selectAll().where('rollout_id', '=', header.id).execute()
  const items = rows.map(({ name, body, json_version: version }) =>
    parseStoredJson(JSON_DOCUMENTS.rolloutItem, body, {
      table: 'rollout_item',
      id: `${header.id}/${name}`,
      version,
    }),
  )
  return { ...header, items: items.toSorted((a, b) => compareNames(a.name, b.name)) }
}

export const readRolloutHeader = async (db: Db, id: string): Promise<RolloutHeader | null> => {
  const row = await db.selectFrom('rollout').selectAll().where('id', '=', id).executeTakeFirst()
  return row === undefined ? null : headerOf(row)
}

export const readRollout = async (db: Db, id: string): Promise<Rollout | null> => {
  const header = await readRolloutHeader(db, id)
  return header === null ? null : withItems(db, header)
}

/** Reads the rollouts that are approved and haven't ended, oldest first. */
export const readOpenRollouts = async (db: Db): Promise<readonly Rollout[]> => {
  const open = db.selectFrom('rollout').selectAll().where('ended_at', 'is', null)
  const rollouts: Rollout[] = []
  for (const row of await open.where('approved_at', 'is not', null).orderBy('approved_at').execute())
    rollouts.push(await withItems(db, headerOf(row)))
  return rollouts
}

/** A rollout with the number of its items in each state. States without items are omitted. */
export type CountedRollout = RolloutHeader & { readonly counts: Readonly<Record<string, number>> }

/**
 * Reads approved rollouts: the open ones and the newest `limit`, newest first. With a cluster's UID, only
 * that cluster's items count.
 */
export const readCountedRollouts = async (
  db: Db,
  { uid, limit }: { readonly uid: string | null; readonly limit: number },
): Promise<readonly CountedRollout[]> => {
  const items = db
    .selectFrom('rollout_item')
    .$if(uid !== null, (query) => query.where('cluster_uid', '=', uid))
  const approved = db
    .selectFrom('rollout')
    .where('approved_at', 'is not', null)
    .$if(uid !== null, (query) => query.where('id', 'in', items.select('rollout_id')))
    .orderBy('approved_at', 'desc')
  const rows = await approved
    .selectAll()
    .where((by) => by.or([by('ended_at', 'is', null), by('id', 'in', approved.select('id').limit(limit))]))
    .execute()
  const counted: CountedRollout[] = []
  for (const row of rows) {
    const groups = await items
      .select(({ fn }) => ['state', fn.countAll<number>().as('count')])
      .where('rollout_id', '=', row.id)
      .groupBy('state')
      .execute()
    counted.push({
      ...headerOf(row),
      counts: Object.fromEntries(groups.map(({ state, count }) => [state, count])),
    })
  }
  return counted
}

const pruneWhere =
  (isApproved: boolean) =>
  async (db: Db, before: number, max: number): Promise<number> => {
    const old = db
      .selectFrom('rollout')
      .select('id')
      .where('approved_at', isApproved ? 'is not' : 'is', null)
      .where(isApproved ? 'ended_at' : 'created_at', '<', before)
      .limit(max)
    return Number((await db.deleteFrom('rollout').where('id', 'in', old).executeTakeFirst()).numDeletedRows)
  }

export const pruneEndedRollouts = pruneWhere(true)
export const pruneUnapprovedRollouts = pruneWhere(false)
