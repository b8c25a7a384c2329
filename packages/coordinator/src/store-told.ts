import { setTimeout as wait } from 'node:timers/promises'
import type { HostId } from '@drover/protocol'
import { commit } from './commit.ts'
import type { Context } from './context.ts'
import { isDiskFault } from './store/is-disk-fault.ts'
import type { HostRow } from './store/hosts.ts'
import { patchWorld } from './world/patch-world.ts'

/** The number of hosts written per commit, and the pause between commits that lets other work run. */
const [AT_ONCE, PAUSE] = [10, 100]

type Telling = Pick<Context, 'world'>

/**
 * Applies a host report in memory and queues it for the next {@link flushHostReports}, so that frequent
 * reports don't each cost a commit. Use it only for data that the host will report again.
 */
export const takeTold = ({ world }: Telling, row: HostRow): void => {
  patchWorld(world, { hosts: [row] })
  world.unstored.add(row.id)
}

const rowsOf = ({ hosts, unstored }: Context['world'], ids: readonly HostId[]): readonly HostRow[] =>
  ids.flatMap((id) => (unstored.has(id) ? (hosts.get(id) ?? []) : []))

/**
 * Stores the reports of the hosts that are queued when it is called, awaiting `pause` between batches. If the
 * disk is full, they stay queued for the next flush.
 */
export const storeTold = async (
  context: Context,
  rest: () => Promise<unknown> = () => Promise.resolve(),
): Promise<void> => {
  const { world, turn } = context
  const due = [...world.unstored]
  try {
    for (let from = 0; from < due.length; from += AT_ONCE) {
      if (from > 0) await rest()
      const ids = due.slice(from, from + AT_ONCE)
      await turn(() => commit(context, { hosts: rowsOf(world, ids) }))
    }
  } catch (error) {
    if (!isDiskFault(error)) throw error
  }
}

/**
 * Wraps {@link flushHostReports} as a background task. It pauses between batches, unless the coordinator is
 * stopping.
 */
export const flushHostReports = (context: Context, signal: AbortSignal): Promise<void> =>
  storeTold(context, () => wait(PAUSE, null, { signal }).catch(() => undefined))
