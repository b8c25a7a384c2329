import type { HostId, StepClass, Time } from '@drover/protocol'
import type { OrderState } from '../core/run/order.ts'
import { isRoutineSuccess } from '../core/run/routine.ts'
import { belongsToLatestCluster } from './cluster-identities.ts'
import type { Db } from './db.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson } from './json/index.ts'
import type { Schema } from './schema.ts'

/** A stored order: a signed instruction for one host to run one step, with its exact bytes and its state. */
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

const deleteOrder = async (db: Db, id: string): Promise<void> => {
  await db.deleteFrom('orders').where('id', '=', id).execute()
}

/**
 * Inserts an order, or updates the state of an existing one. A routine order is stored only until it
 * succeeds.
 */
export const writeOrder = async (db: Db, row: OrderRow): Promise<void> => {
  if (isRoutineSuccess(row)) return deleteOrder(db, row.id)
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

export const readOrder = async (db: Db, id: string): Promise<OrderRow | null> => {
  const row = await db.selectFrom('orders').selectAll().where('id', '=', id).executeTakeFirst()
  return row === undefined ? null : fromOrderRow(row)
}

/**
 * Reads the open orders and the orders that ended after `since`. An ended order is left out if it belongs to
 * an earlier cluster with the same name.
 */
export const readRecentOrders = async (db: Db, since: Time): Promise<OrderRow[]> =>
  (
    await db
      .selectFrom('orders')
      .selectAll()
      .where((by) =>
        by.or([
          by('ended_at', 'is', null),
          by.and([by('ended_at', '>', since), belongsToLatestCluster('orders')]),
        ]),
      )
      .orderBy('created_at')
      .orderBy('id')
      .execute()
  ).map(fromOrderRow)

/** An order without its signed bytes, which are large, hold sealed secrets and are only read by its host. */
export type OrderSummary = Omit<OrderRow, 'bytes' | 'signature'>

/** Reads the orders of the given runs, grouped by run id and oldest first. */
export const readOrdersOfRuns = async (
  db: Db,
  runs: readonly string[],
): Promise<ReadonlyMap<string | null, readonly OrderSummary[]>> => {
  const rows = await db
    .selectFrom('orders')
    .select(['id', 'run_id', 'request_id', 'cluster', 'host_id', 'kind', 'action_key', 'class'])
    .select(['change_host', 'attempt', 'state', 'created_at', 'ended_at', 'json_version'])
    .where('run_id', 'in', runs)
    .orderBy('created_at')
    .orderBy('id')
    .execute()
  return Map.groupBy(rows.map(toOrderSummary), ({ run }) => run)
}

/** Reads the action keys of the orders of one kind that a cluster's runs have sent. */
export const readActionKeysOfRuns = async (
  db: Db,
  cluster: string,
  kind: string,
): Promise<readonly string[]> => {
  const runs = db
    .selectFrom('run')
    .select('id')
    .where('cluster', '=', cluster)
    .where(belongsToLatestCluster('run'))
  const rows = await db
    .selectFrom('orders')
    .select('action_key')
    .where('run_id', 'in', runs)
    .where('kind', '=', kind)
    .execute()
  return rows.map((row) => row.action_key)
}

const NO_BYTES = new Uint8Array()

/**
 * Converts a stored blob to bytes. Empty blobs share one array, because the many rows for scheduled jobs have
 * no bytes.
 */
const bytesOf = (stored: Buffer): Uint8Array => (stored.length === 0 ? NO_BYTES : new Uint8Array(stored))

const toOrderSummary = (row: Omit<Schema['orders'], 'bytes' | 'signature'>): OrderSummary => ({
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
  state: parseStoredJson(JSON_DOCUMENTS.orderState, row.state, {
    table: 'orders',
    id: row.id,
    version: row.json_version,
  }),
  createdAt: row.created_at,
  endedAt: row.ended_at,
})

export const fromOrderRow = (row: Schema['orders']): OrderRow => ({
  ...toOrderSummary(row),
  bytes: bytesOf(row.bytes),
  signature: bytesOf(row.signature),
})

/** Reads the newest order that rebooted a host outside a run, if it was made after `since`. */
export const readLastHostReboot = async (db: Db, host: HostId, since: Time): Promise<OrderRow | null> => {
  const row = await db
    .selectFrom('orders')
    .selectAll()
    .where('run_id', 'is', null)
    .where('host_id', '=', host)
    .where('kind', '=', 'host.reboot')
    .where('created_at', '>=', since)
    .orderBy('created_at', 'desc')
    .limit(1)
    .executeTakeFirst()
  return row === undefined ? null : fromOrderRow(row)
}

/** Reads a cluster's ended orders that started k3s outside a run, oldest first. */
export const readEndedStartsOutsideRuns = async (db: Db, cluster: string): Promise<OrderSummary[]> =>
  (
    await db
      .selectFrom('orders')
      .selectAll()
      .where('run_id', 'is', null)
      .where('cluster', '=', cluster)
      .where('kind', '=', 'k3s.start')
      .where('ended_at', 'is not', null)
      .where(belongsToLatestCluster('orders'))
      .orderBy('created_at')
      .execute()
  ).map(toOrderSummary)
