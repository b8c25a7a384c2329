import { DroverError, type Receiver } from '@drover/protocol'
import { boxAtRest, openAtRest } from '@drover/protocol/node'
import type { Notice } from '../core/notify/notices.ts'
import type { Db } from './db.ts'
import { DOCUMENTS, JSON_VERSION, readJson } from './json/index.ts'
import type { Schema } from './schema.ts'
import { transact } from './transact.ts'

/** A stored receiver: what anybody may see of it, its secrets, and what it has been told or is to be. */
export type ReceiverRow = {
  readonly shown: Receiver
  readonly boxed: Buffer
  readonly notices: readonly Notice[]
}

/** Where messages go, and what they are signed with. */
export type Address = { readonly to: string; readonly secret: string }

/** Closes an address under the KEK. */
export const boxAddress = async (name: string, address: Address, kek: Uint8Array): Promise<Buffer> =>
  Buffer.from(await boxAtRest(Buffer.from(JSON.stringify(address)), `receiver/${name}`, kek))

/** Opens it again. */
export const openAddress = async (
  { shown: { name }, boxed }: ReceiverRow,
  kek: Uint8Array,
): Promise<Address> => {
  const opened = await openAtRest(new Uint8Array(boxed), `receiver/${name}`, kek)
  if (opened === null)
    throw new Error("the coordinator can't decrypt its address: remove it, and add it again")
  // It is encrypted once and never written again, so it has the first version.
  return readJson(DOCUMENTS.address, Buffer.from(opened).toString(), {
    table: 'receiver',
    id: name,
    version: 1,
  })
}

const fromRow = ({ name, shown, boxed, notices, json_version }: Schema['receiver']): ReceiverRow => {
  const ref = { table: 'receiver', id: name, version: json_version }
  return {
    shown: readJson(DOCUMENTS.receiver, shown, ref),
    boxed,
    notices: readJson(DOCUMENTS.notices, notices, ref),
  }
}

/** All receivers, by name. */
export const readReceivers = async (db: Db): Promise<readonly ReceiverRow[]> =>
  (await db.selectFrom('receiver').selectAll().orderBy('name').execute()).map(fromRow)

/** Stores a new one; throws resource.conflict where its name is taken. */
export const insertReceiver = async (
  db: Db,
  { shown, boxed }: Omit<ReceiverRow, 'notices'>,
): Promise<void> => {
  const { numInsertedOrUpdatedRows } = await db
    .insertInto('receiver')
    .values({
      name: shown.name,
      shown: JSON.stringify(shown),
      boxed,
      notices: '[]',
      json_version: JSON_VERSION,
    })
    .onConflict((on) => on.doNothing())
    .executeTakeFirst()
  if (numInsertedOrUpdatedRows !== 1n)
    throw new DroverError('resource.conflict', `there is a receiver ${shown.name} already: remove it first`)
}

/** Stores how it went for one, unless that has been removed meanwhile. */
export const updateReceiver = (
  db: Db,
  { shown, boxed }: ReceiverRow,
  notices?: readonly Notice[],
): Promise<void> =>
  transact(db, async (trx) => {
    const row = await trx.selectFrom('receiver').selectAll().where('boxed', '=', boxed).executeTakeFirst()
    if (row === undefined) return
    // The row has one version for both columns, so both are written.
    const json = { shown: JSON.stringify(shown), notices: JSON.stringify(notices ?? fromRow(row).notices) }
    await trx
      .updateTable('receiver')
      .set({ ...json, json_version: JSON_VERSION })
      .where('name', '=', row.name)
      .execute()
  })

/** Removes one. */
export const deleteReceiver = async (db: Db, name: string): Promise<void> =>
  void (await db.deleteFrom('receiver').where('name', '=', name).execute())
