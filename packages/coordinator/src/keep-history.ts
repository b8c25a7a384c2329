import { setTimeout as wait } from 'node:timers/promises'
import type { Context } from './context.ts'
import { endOf, type Kept, RETENTION } from './store/retention.ts'
import { transact } from './store/transact.ts'

/** A batch that takes longer than this is followed by a smaller one. */
const LONG = 5
/** Pause between batches, which leaves the database to other work. */
const PAUSE = 50
const [FEWEST, MOST] = [10, 500]

type Place = Pick<Context, 'db' | 'now'>
/** `pause` overrides the default pause between batches, in milliseconds. */
type Pace = { readonly signal?: AbortSignal; readonly pause?: number }

const forget = async ({ db, now }: Place, kept: Kept, { signal, pause = PAUSE }: Pace): Promise<number> => {
  let all = 0
  for (let most = FEWEST; signal?.aborted !== true;) {
    const began = performance.now()
    const bite = most
    const count = await transact(db, (trx) => kept.forget(trx, endOf(kept, now()), bite))
    most = performance.now() - began > LONG ? Math.max(FEWEST, most >> 1) : Math.min(MOST, most * 2)
    all += count
    if (count < bite) break
    await wait(pause)
  }
  return all
}

/**
 * Deletes rows that are past their retention period, in small batches so that other work isn't blocked.
 * Returns the number deleted, and stops early if the signal aborts.
 */
export const forgetOld = async (place: Place, pace: Pace = {}): Promise<number> => {
  let all = 0
  for (const kept of RETENTION) all += await forget(place, kept, pace)
  return all
}

/** Wraps {@link deleteExpiredRows} as a background task. */
export const pruneHistory = async (context: Context, signal: AbortSignal): Promise<void> => {
  const count = await forgetOld(context, { signal })
  if (count === 0) return
  context.world.known.steps.clear()
  context.log.info({}, `removed ${String(count)} old rows from the database`)
}
