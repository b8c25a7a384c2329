import type { HostId, Time } from '@drover/protocol'
import type { Db } from './db.ts'
import { fromOrderRow, type OrderRow } from './orders.ts'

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
