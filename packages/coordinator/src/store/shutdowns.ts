import type { ShutdownRecord } from '../core/run/shutdown-record.ts'
import type { Db } from './db.ts'
import { writeSetting } from './settings.ts'

/** The new record of the cluster with this UID. Undefined deletes it. */
export type ShutdownChange = { readonly uid: string; readonly record: ShutdownRecord | undefined }

export const writeShutdown = async (db: Db, { uid, record }: ShutdownChange): Promise<void> => {
  const key = `shutdown/${uid}` as const
  await (record === undefined
    ? db.deleteFrom('setting').where('key', '=', key).execute()
    : writeSetting(db, { key, value: record }))
}
