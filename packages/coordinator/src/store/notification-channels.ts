import { DroverError, type NotificationChannelResponse } from '@drover/protocol'
import { encryptAtRest, decryptAtRest } from '@drover/protocol/node'
import type { TrackedAlert } from '../core/notify/alerts.ts'
import type { Db } from './db.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson } from './json/index.ts'
import type { Schema } from './schema.ts'
import { transact } from './transact.ts'

/** A stored notification channel: its public fields, its encrypted address, and its sent and pending alerts. */
export type NotificationChannelRow = {
  readonly shown: NotificationChannelResponse
  readonly boxed: Buffer
  readonly notices: readonly TrackedAlert[]
}

/** Where a channel's alerts are sent, and the secret that signs them. */
export type ChannelAddress = { readonly to: string; readonly secret: string }

/** Encrypts a channel's address with the key-encryption key. */
export const encryptChannelAddress = async (
  name: string,
  address: ChannelAddress,
  kek: Uint8Array,
): Promise<Buffer> =>
  Buffer.from(await encryptAtRest(Buffer.from(JSON.stringify(address)), `receiver/${name}`, kek))

export const decryptChannelAddress = async (
  { shown: { name }, boxed }: NotificationChannelRow,
  kek: Uint8Array,
): Promise<ChannelAddress> => {
  const opened = await decryptAtRest(new Uint8Array(boxed), `receiver/${name}`, kek)
  if (opened === null)
    throw new Error("the coordinator can't decrypt its address: remove it, and add it again")
  // The address is encrypted once and never rewritten, so it always has JSON version 1.
  return parseStoredJson(JSON_DOCUMENTS.address, Buffer.from(opened).toString(), {
    table: 'receiver',
    id: name,
    version: 1,
  })
}

const fromRow = ({
  name,
  shown,
  boxed,
  notices,
  json_version,
}: Schema['receiver']): NotificationChannelRow => {
  const ref = { table: 'receiver', id: name, version: json_version }
  return {
    shown: parseStoredJson(JSON_DOCUMENTS.receiver, shown, ref),
    boxed,
    notices: parseStoredJson(JSON_DOCUMENTS.notices, notices, ref),
  }
}

/** Reads all notification channels, sorted by name. */
export const readNotificationChannels = async (db: Db): Promise<readonly NotificationChannelRow[]> =>
  (await db.selectFrom('receiver').selectAll().orderBy('name').execute()).map(fromRow)

/** Inserts a notification channel. Throws `resource.conflict` if its name is taken. */
export const insertNotificationChannel = async (
  db: Db,
  { shown, boxed }: Omit<NotificationChannelRow, 'notices'>,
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
    throw new DroverError(
      'resource.conflict',
      `there is already a notification channel called ${shown.name}: remove it first`,
    )
}

/** Updates a channel's delivery status and alerts, unless it has been removed meanwhile. */
export const updateNotificationChannel = (
  db: Db,
  { shown, boxed }: NotificationChannelRow,
  notices?: readonly TrackedAlert[],
): Promise<void> =>
  transact(db, async (trx) => {
    const row = await trx.selectFrom('receiver').selectAll().where('boxed', '=', boxed).executeTakeFirst()
    if (row === undefined) return
    // Write both JSON columns even if only one changed, because they share one `json_version`.
    const json = { shown: JSON.stringify(shown), notices: JSON.stringify(notices ?? fromRow(row).notices) }
    await trx
      .updateTable('receiver')
      .set({ ...json, json_version: JSON_VERSION })
      .where('name', '=', row.name)
      .execute()
  })

export const deleteNotificationChannel = async (db: Db, name: string): Promise<void> => {
  await db.deleteFrom('receiver').where('name', '=', name).execute()
}
