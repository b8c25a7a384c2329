import { setTimeout as wait } from 'node:timers/promises'
import type { HostId } from '@drover/protocol'
import { commit } from './commit.ts'
import type { Context } from './context.ts'
import { isDiskFault } from '../store/is-disk-fault.ts'
import type { HostRow } from '../store/hosts.ts'
import { applyChanges } from './state/apply-changes.ts'

type Deps = Pick<Context, 'db' | 'state' | 'removals' | 'withLock' | 'publishEvent'>

/** The number of hosts written per commit, and the pause between commits that lets other work run. */
const BATCH_SIZE = 25
const BATCH_PAUSE_MS = 50

type ReportContext = Pick<Context, 'state'>

/**
 * Applies a host report in memory and queues it for the next {@link flushHostReports}, so that frequent
 * reports don't each cost a commit. Use it only for data that the host will report again.
 */
export const bufferHostReport = ({ state }: ReportContext, row: HostRow): void => {
  applyChanges(state, { hosts: [row] })
  state.unflushedHosts.add(row.id)
}

const unflushedRows = (
  { hosts, unflushedHosts }: Context['state'],
  ids: readonly HostId[],
): readonly HostRow[] => ids.flatMap((id) => (unflushedHosts.has(id) ? (hosts.get(id) ?? []) : []))

/**
 * Stores the reports of the hosts that are queued when it is called, awaiting `pause` between batches. If the
 * disk is full, they stay queued for the next flush.
 */
export const flushHostReports = async (
  context: Deps,
  pause: () => Promise<unknown> = () => Promise.resolve(),
): Promise<void> => {
  const { state, withLock } = context
  const due = [...state.unflushedHosts]
  try {
    for (let from = 0; from < due.length; from += BATCH_SIZE) {
      if (from > 0) await pause()
      const ids = due.slice(from, from + BATCH_SIZE)
      await withLock(() => commit(context, { hosts: unflushedRows(state, ids) }))
    }
  } catch (error) {
    if (!isDiskFault(error)) throw error
  }
}

/**
 * Wraps {@link flushHostReports} as a background task. It pauses between batches, unless the coordinator is
 * stopping.
 */
export const flushHostReportsTask = (context: Deps, signal: AbortSignal): Promise<void> =>
  flushHostReports(context, () => wait(BATCH_PAUSE_MS, null, { signal }).catch(() => undefined))
