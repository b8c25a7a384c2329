import { createHash } from 'node:crypto'
import { setImmediate as yieldToEventLoop } from 'node:timers/promises'
import { DroverError } from '@drover/protocol'
import { readTableNames } from './catalog.ts'
import type { Db } from './db.ts'
import { insertionOrder } from './insertion-order.ts'
import type { Schema } from './schema.ts'
import { readSnapshot, transact } from './transact.ts'

type Table = keyof Schema
type Row = Readonly<Record<string, string | number | Buffer | null>>

export type CopiedTable = { readonly table: string; readonly rows: number }

export type CopyOptions = {
  /** Deletes the target's data first. Without this option, a target that already has data is refused. */
  readonly replace?: boolean
}

/** Batches are small, because a single row can be a megabyte in size. */
const BATCH_ROWS = 100

/**
 * These tables are copied last. Otherwise, triggers would use them to fill in a `cluster_uid` that is null in
 * the original row.
 */
const LAST_TABLES: readonly Table[] = ['cluster', 'cluster_identity']

async function* batchesOf(db: Db, table: Table): AsyncGenerator<Row[]> {
  const order = insertionOrder(table)
  for (let after = Number.MIN_SAFE_INTEGER; ;) {
    const query = db.selectFrom(table).selectAll().select(order.as('copy_position'))
    const rows = await query.where(order, '>', after).orderBy(order).limit(BATCH_ROWS).execute()
    const last = rows.at(-1)
    if (last === undefined) return
    after = last.copy_position
    yield rows.map(({ copy_position: _position, ...row }) => row as unknown as Row)
    await yieldToEventLoop()
  }
}

/** The number of rows, and the sum of their hashes. */
type Checksum = { rows: number; sum: bigint }

const addToChecksum = (checksum: Checksum, rows: readonly Row[]): void => {
  for (const row of rows) {
    const hash = createHash('sha256')
    for (const column of Object.keys(row).toSorted()) {
      const value = row[column]
      const bytes = Buffer.isBuffer(value) ? value : Buffer.from(String(value))
      hash.update(`${column} ${typeof value} ${String(value === null ? -1 : bytes.length)} `).update(bytes)
    }
    checksum.rows += 1
    checksum.sum += BigInt(`0x${hash.digest('hex')}`)
  }
}

const copyTable = async (from: Db, to: Db, table: Table): Promise<CopiedTable> => {
  const read: Checksum = { rows: 0, sum: 0n }
  for await (const rows of batchesOf(from, table)) {
    addToChecksum(read, rows)
    await to.insertInto(table).values(rows).execute()
  }
  const written: Checksum = { rows: 0, sum: 0n }
  for await (const rows of batchesOf(to, table)) {
    addToChecksum(written, rows)
    // Keep the source's transaction alive. PostgreSQL ends a transaction that is idle for a minute, and
    // reading a large table back from the target takes longer.
    await from.selectNoFrom((eb) => eb.lit(1).as('alive')).execute()
  }
  if (read.sum !== written.sum)
    throw new DroverError(
      'internal',
      `the copy of table ${table} differs from the original (${String(written.rows)} of ${String(read.rows)} rows). Nothing was changed. Check the target for triggers or rules that aren't Drover's.`,
    )
  return { table, rows: read.rows }
}

/** Whether a database has nothing but settings, as after its creation. */
export const isEmptyDatabase = async (db: Db): Promise<boolean> => {
  for (const table of await readTableNames(db))
    if (table !== 'setting' && (await db.selectFrom(table).selectAll().limit(1).execute()).length > 0)
      return false
  return true
}

/**
 * Advances the event counter if all events have expired, so that numbering doesn't restart at 1. A cluster's
 * log hides events that are numbered below the cluster's `first_event`.
 */
const reserveEventNumbers = async (db: Db): Promise<void> => {
  const newest = db.selectFrom('cluster_identity').select('first_event').orderBy('first_event', 'desc')
  const seq = ((await newest.limit(1).executeTakeFirst())?.first_event ?? 0) - 1
  if (seq < 1 || (await db.selectFrom('event').select('seq').limit(1).execute()).length > 0) return
  await db.insertInto('event').values({ seq, at: 0, said: '{}', json_version: 1 }).execute()
  await db.deleteFrom('event').execute()
}

const copyTables = async (from: Db, to: Db, { replace = false }: CopyOptions) => {
  const tables = await readTableNames(to)
  const source = await readTableNames(from)
  if (tables.toSorted().join() !== source.toSorted().join())
    throw new DroverError(
      'internal',
      'the two databases have different tables. Nothing was changed. Use the same version of Drover for both.',
    )
  if (!replace && !(await isEmptyDatabase(to)))
    throw new DroverError(
      'request.invalid',
      "the target database already has a coordinator's data. Nothing was changed. Use an empty database.",
    )
  // Empty the tables in reverse order of creation, because a table refers only to tables created before it.
  for (const table of tables.toReversed()) await to.deleteFrom(table).execute()
  const copied: CopiedTable[] = []
  for (const table of [...tables.filter((name) => !LAST_TABLES.includes(name)), ...LAST_TABLES])
    copied.push(await copyTable(from, to, table))
  await reserveEventNumbers(to)
  return copied
}

/**
 * Copies every table from one snapshot of a database to another database, SQLite or PostgreSQL, and verifies
 * each table by reading it back. The copy is all or nothing. Both databases must have the same schema
 * version.
 */
export const copyDatabase = (from: Db, to: Db, options: CopyOptions = {}): Promise<readonly CopiedTable[]> =>
  readSnapshot(from, (source) => transact(to, (target) => copyTables(source, target, options)))
