import { createMessage, type HostId } from '@drover/protocol'
import { commit } from './commit.ts'
import type { CommitDeps, Context } from './context.ts'
import { isDisruptive } from '../core/planner/actions/action.ts'
import { orderDeadline } from '../core/run/order.ts'
import type { Changes } from '../store/changes.ts'
import type { OrderRow } from '../store/orders.ts'
import { summarizeHost } from './state/host-summary.ts'
import type { DatabaseRestoreRecord } from '../store/setting-values.ts'
import type { KindsWithPolicy } from '../store/restore-policies.ts'
import { PAUSED_BY_RESTORE } from '../core/run/run.ts'
import { goesOnByItself } from '../core/rollouts/rollout.ts'

type HoldContext = CommitDeps & Pick<Context, 'log'>

/** Commits the database restore record together with other changes. Call it while holding the lock. */
export const saveDatabaseRestoreRecord = async (
  context: HoldContext,
  record: DatabaseRestoreRecord,
  otherChanges: Changes = {},
): Promise<void> => {
  const settings = [{ key: 'restore', value: record } as const, ...(otherChanges.settings ?? [])]
  await commit(context, { ...otherChanges, settings })
  context.state.recovery.restore = record
}

/** Keeps what a recovery does to these hosts out of the report. Call it while holding the lock. */
export const freezeHostReports = async (context: HoldContext, ids: readonly HostId[]): Promise<void> => {
  const {
    hosts,
    recovery: { restore },
  } = context.state
  if (restore === null || restore.confirmed !== null) return
  const now = ids.flatMap((id) => hosts.get(id) ?? []).map((host) => [host.id, summarizeHost(host)] as const)
  await saveDatabaseRestoreRecord(context, {
    ...restore,
    reported: { ...Object.fromEntries(now), ...restore.reported },
  })
}

type PausedChanges = { run: 'runs'; orders: 'orders'; rollout: 'rollouts' }[KindsWithPolicy<'pause'>]

const isExpiredChange = (order: OrderRow, now: number): boolean =>
  isDisruptive(order.class) && order.state.kind !== 'queued' && now > orderDeadline(order)

/**
 * Pauses every open run and rollout, and cancels the open steps of offline hosts, because work that is open
 * in the backup may have ended long ago. The exception is a disruptive step that was sent and is past its
 * deadline. No host will start it now, and it must block other changes until its host reports the result.
 */
const stopOpenWork = ({ state, now }: HoldContext): Required<Pick<Changes, PausedChanges | 'events'>> => {
  const at = now()
  const runs = [...state.recentRuns.values()].flat().filter(({ endedAt }) => endedAt === null)
  const orders = [...state.orders.values()].filter(
    (order) =>
      order.endedAt === null && state.live.get(order.host)?.online !== true && !isExpiredChange(order, at),
  )
  return {
    runs: runs.map((run) => ({ ...run, state: PAUSED_BY_RESTORE })),
    rollouts: [...state.rollouts.values()].filter(goesOnByItself).map((rollout) => ({
      rollout: {
        ...rollout,
        state: 'paused',
        message: createMessage('rollout.paused.restore', { id: rollout.id }),
      },
      changedItems: [],
    })),
    orders: orders.map((order) => ({
      ...order,
      state: { kind: 'superseded', at, by: order.run ?? 'restore' },
      endedAt: at,
    })),
    events: runs.map(({ id, cluster }) => ({
      at,
      cluster,
      run: id,
      said: createMessage('run.paused', { who: 'Drover' }),
    })),
  }
}

/**
 * Pauses open runs and automatic changes after a database restore, until an admin confirms it. Also records
 * the database's view of each host, to compare with what the hosts report.
 */
export const pauseAfterDatabaseRestore = async (
  context: HoldContext,
  cause: Pick<DatabaseRestoreRecord, 'detectedBy' | 'epochSeen'>,
): Promise<void> => {
  const { detectedBy: host } = cause
  const since = context.now()
  const hosts = Object.fromEntries([...context.state.hosts].map(([id, row]) => [id, summarizeHost(row)]))
  const message =
    host === null ? createMessage('recovery.restored') : createMessage('recovery.detected', { host })
  const { events, ...work } = stopOpenWork(context)
  await saveDatabaseRestoreRecord(
    context,
    { ...cause, since, hosts, confirmed: null },
    {
      ...work,
      settings: [{ key: 'is-backup', value: false }],
      events: [{ at: since, said: message }, ...events],
    },
  )
  context.log.warn(
    host === null ? {} : { host },
    'the database is an older copy: open runs and rollouts are paused, and repair, catch-up, certificate renewal and pruning are off; see `drover recovery`',
  )
}
