import type { HostId, StepClass, Time } from '@drover/protocol'
import type { OrderState } from '../core/run/order.ts'
import { isOfLatest } from './cluster-identities.ts'
import type { Db } from './db.ts'
import { DOCUMENTS, JSON_VERSION, readJson } from './json/index.ts'
import type { Schema } from './schema.ts'

/** What is stored of an order: its exact signed bytes and where it stands. */
export type OrderRow = {
  readonly id: string
  readonly run: string | null
  readonly request: string | null
  readonly cluster: string
  readonly host: HostId
  readonly kind: string
  readonly actionKey: string
  readonly class: StepClass
  readonly change: HostId | null
  readonly attempt: number
  readonly state: OrderState
  readonly bytes: Uint8Array
  readonly signature: Uint8Array
  readonly createdAt: Time
  readonly endedAt: Time | null
}

/** Stores an order: a new one whole, of one that is there where it stands. */
export const writeOrder = async (db: Db, row: OrderRow): Promise<void> => {
  await db
    .insertInto('orders')
    .values({
      id: row.id,
      run_id: row.run,
      request_id: row.request,
      cluster: row.cluster,
      host_id: row.host,
      kind: row.kind,
      action_key: row.actionKey,
      class: row.class,
      change_host: row.change,
      attempt: row.attempt,
      state: JSON.stringify(row.state),
      bytes: Buffer.from(row.bytes),
      signature: Buffer.from(row.signature),
      created_at: row.createdAt,
      ended_at: row.endedAt,
      json_version: JSON_VERSION,
    })
    .onConflict((on) =>
      on
        .column('id')
        .doUpdateSet({ state: JSON.stringify(row.state), ended_at: row.endedAt, json_version: JSON_VERSION }),
    )
    .execute()
}

/** One order, or null. */
export const readOrder = async (db: Db, id: string): Promise<OrderRow | null> => {
  const row = await db.selectFrom('orders').selectAll().where('id', '=', id).executeTakeFirst()
  return row === undefined ? null : fromOrderRow(row)
}

/** Orders that have not ended, or ended after `since` and aren't of an earlier cluster of their name. */
export const readRecentOrders = async (db: Db, since: Time): Promise<OrderRow[]> =>
  (
    await db
      .selectFrom('orders')
      .selectAll()
      .where((by) =>
        by.or([by('ended_at', 'is', null), by.and([by('ended_at', '>', since), isOfLatest('orders')])]),
      )
      .orderBy('created_at')
      .orderBy('id')
      .execute()
  ).map(fromOrderRow)

/** An order without what only its host reads: the signed bytes, which hold sealed secrets and are long. */
export type OrderSeen = Omit<OrderRow, 'bytes' | 'signature'>

/** The orders of runs by the run's id, oldest first. */
export const readOrdersOfRuns = async (
  db: Db,
  runs: readonly string[],
): Promise<ReadonlyMap<string | null, readonly OrderSeen[]>> => {
  const rows = await db
    .selectFrom('orders')
    .select(['id', 'run_id', 'request_id', 'cluster', 'host_id', 'kind', 'action_key', 'class'])
    .select(['change_host', 'attempt', 'state', 'created_at', 'ended_at', 'json_version'])
    .where('run_id', 'in', runs)
    .orderBy('created_at')
    .orderBy('id')
    .execute()
  return Map.groupBy(rows.map(seenIn), ({ run }) => run)
}

const NOTHING = new Uint8Array()

/** What hosts order themselves has none, and there are many of those. */
const bytesOf = (stored: Buffer): Uint8Array => (stored.length === 0 ? NOTHING : new Uint8Array(stored))

const seenIn = (row: Omit<Schema['orders'], 'bytes' | 'signature'>): OrderSeen => ({
  id: row.id,
  run: row.run_id,
  request: row.request_id,
  cluster: row.cluster,
  host: row.host_id as HostId,
  kind: row.kind,
  actionKey: row.action_key,
  class: row.class as StepClass,
  change: row.change_host as HostId | null,
  attempt: row.attempt,
  state: readJson(DOCUMENTS.orderState, row.state, {
    table: 'orders',
    id: row.id,
    version: row.json_version,
  }),
  createdAt: row.created_at,
  endedAt: row.ended_at,
})

/** An order as it is stored. */
export const fromOrderRow = (row: Schema['orders']): OrderRow => ({
  ...seenIn(row),
  bytes: bytesOf(row.bytes),
  signature: bytesOf(row.signature),
})
