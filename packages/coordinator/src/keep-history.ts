import { setTimeout as wait } from 'node:timers/promises'
import type { Context } from './context.ts'
import { endOf, type Kept, RETENTION } from './store/retention.ts'
import { transact } from './store/transact.ts'

/** A bite that took longer than this, in ms, is followed by a smaller one. */
const LONG = 5
/** Between two bites everybody else has the database, for so many ms. */
const PAUSE = 50
const [FEWEST, MOST] = [10, 500]

type Place = Pick<Context, 'db' | 'now'>
/** `pause` in ms, where it is not the product's. */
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
 * Lets go of what is older than the table of retention says, a few rows at a time, so that nobody waits for
 * it; returns how many. Ends early where the signal says so.
 */
export const forgetOld = async (place: Place, pace: Pace = {}): Promise<number> => {
  let all = 0
  for (const kept of RETENTION) all += await forget(place, kept, pace)
  return all
}

/** The background task around {@link forgetOld}. */
export const pruneHistory = async (context: Context, signal: AbortSignal): Promise<void> => {
  const count = await forgetOld(context, { signal })
  if (count === 0) return
  context.world.known.steps.clear()
  context.log.info({}, `removed ${String(count)} old rows from the database`)
}
