import { setTimeout as wait } from 'node:timers/promises'
import type { HostId } from '@drover/protocol'
import { commit } from './commit.ts'
import type { Context } from './context.ts'
import { isDiskFault } from './store/is-disk-fault.ts'
import type { HostRow } from './store/hosts.ts'
import { patchWorld } from './world/patch-world.ts'

/** So many hosts are stored at a time; then everybody else is served for so many ms. */
const [AT_ONCE, PAUSE] = [10, 100]

type Telling = Pick<Context, 'world'>

/**
 * Takes over what a host tells of itself and will tell again: it counts at once, and is stored with the next
 * {@link storeTold}, so that a host which tells news all the time costs no commit each time.
 */
export const takeTold = ({ world }: Telling, row: HostRow): void => {
  patchWorld(world, { hosts: [row] })
  world.unstored.add(row.id)
}

const rowsOf = ({ hosts, unstored }: Context['world'], ids: readonly HostId[]): readonly HostRow[] =>
  ids.flatMap((id) => (unstored.has(id) ? (hosts.get(id) ?? []) : []))

/**
 * Stores what hosts have told until now, and nothing that they tell meanwhile. Where the disk takes nothing
 * it stays for the next time. `rest` is taken between one part of them and the next.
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

/** The background task around {@link storeTold}: it pauses between batches, unless the coordinator stops. */
export const flushHostReports = (context: Context, signal: AbortSignal): Promise<void> =>
  storeTold(context, () => wait(PAUSE, null, { signal }).catch(() => undefined))
