import { say } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { isDisruptive } from '../core/planner/actions/action.ts'
import { orderDeadline } from '../core/run/order-deadline.ts'
import type { Changes } from '../store/changes.ts'
import type { OrderRow } from '../store/orders.ts'
import { readSetting } from '../store/settings.ts'
import { IS_BACKUP } from '../store/sqlite/backup.ts'
import { summarizeHost } from '../world/host-summary.ts'
import { RESTORE_SETTING, type RestoreRecord } from '../world/recovery.ts'

type Holding = Pick<Context, 'db' | 'world' | 'removals' | 'announce' | 'now' | 'log'>

/** Commits the database restore record together with other changes. Call it while holding the lock. */
export const saveRestore = async (
  context: Holding,
  record: RestoreRecord,
  along: Changes = {},
): Promise<void> => {
  const settings = [{ key: RESTORE_SETTING, value: record }, ...(along.settings ?? [])]
  await commit(context, { ...along, settings })
  context.world.recovery.restore = record
}

const isExpiredChange = (order: OrderRow, now: number): boolean =>
  isDisruptive(order.class) && order.state.kind !== 'queued' && now > orderDeadline(order)

/**
 * Pauses every open run and ends the orders that would be sent when their host connects, because work that is
 * open in the backup may have been cancelled or finished long ago. An expired disruptive order that was sent
 * is kept: no host will start it any more, and it blocks other changes until its host reports.
 */
const stopOpenWork = ({ world, now }: Holding): Required<Pick<Changes, 'runs' | 'orders' | 'events'>> => {
  const [at, said] = [now(), say('run.paused.restore')]
  const runs = [...world.runs.values()].filter(({ endedAt }) => endedAt === null)
  const orders = [...world.orders.values()].filter(
    (order) =>
      order.endedAt === null && world.live.get(order.host)?.online !== true && !isExpiredChange(order, at),
  )
  return {
    runs: runs.map((run) => ({ ...run, state: { kind: 'paused', said } })),
    orders: orders.map((order) => ({
      ...order,
      state: { kind: 'superseded', at, by: order.run ?? 'restore' },
      endedAt: at,
    })),
    events: runs.map(({ id, cluster }) => ({
      at,
      cluster,
      run: id,
      said: say('run.paused', { who: 'Drover' }),
    })),
  }
}

/**
 * Begins the hold that follows a database restore: stops open work and records the hosts as the database has
 * them.
 */
export const beginHold = async (
  context: Holding,
  cause: Pick<RestoreRecord, 'detectedBy' | 'epochSeen'>,
): Promise<void> => {
  const { detectedBy: host } = cause
  const since = context.now()
  const hosts = Object.fromEntries([...context.world.hosts].map(([id, row]) => [id, summarizeHost(row)]))
  const said = host === null ? say('recovery.restored') : say('recovery.detected', { host })
  const { events, ...work } = stopOpenWork(context)
  await saveRestore(
    context,
    { ...cause, since, hosts, confirmed: null },
    { ...work, settings: [{ key: IS_BACKUP, value: false }], events: [{ at: since, said }, ...events] },
  )
  context.log.warn(
    host === null ? {} : { host },
    'the database is an older copy: open runs are paused, and repair, catch-up, certificate renewal and pruning are off; see `drover recovery`',
  )
}

/**
 * Loads the restore record at startup, before any host connects, and begins a hold if the database file is a
 * backup.
 */
export const loadRestore = async (context: Holding): Promise<void> => {
  context.world.recovery.restore = await readSetting<RestoreRecord>(context.db, RESTORE_SETTING)
  if ((await readSetting<boolean>(context.db, IS_BACKUP)) === true)
    await beginHold(context, { detectedBy: null, epochSeen: 0 })
}
