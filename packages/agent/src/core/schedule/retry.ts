import type { Ms, Time } from '@drover/protocol'

/** How often a scheduled job was attempted according to the journals, and whether the last attempt failed. */
export type Tried = { readonly attempts: number; readonly failed: boolean }

/**
 * A failed scheduled job awaiting a retry. `at` is its planned time, and `since` is when this process saw the
 * failure, in ms.
 */
export type Waiting = { readonly at: Time; readonly attempts: number; readonly since: Time }

/** Whether a scheduled job needs no retry, must wait, or should be retried now. */
export type Retry =
  | { readonly is: 'none' }
  | { readonly is: 'wait'; readonly waiting: Waiting }
  | { readonly is: 'due' }

const MINUTE: Ms = 60_000
/** The delay after each failed attempt. The last value applies to all further attempts. */
const PAUSES: readonly Ms[] = [MINUTE, 5 * MINUTE, 15 * MINUTE, 60 * MINUTE]
/** The maximum number of attempts for one planned run. */
export const MOST_TRIES = 12

const pauseAfter = (attempts: number): Ms => PAUSES[Math.min(attempts, PAUSES.length) - 1] ?? MINUTE

/**
 * Decides whether to retry a schedule's last job. The delay counts from when this process saw the failure, so
 * a clock change can't cause a burst of retries. A restart, or a clock set back, only restarts the delay.
 */
export const retryOf = (input: {
  readonly at: Time
  readonly tried: Tried | null
  readonly waiting: Waiting | null
  readonly now: Time
}): Retry => {
  const { at, tried, waiting, now } = input
  if (tried === null || !tried.failed || tried.attempts >= MOST_TRIES) return { is: 'none' }
  const { attempts } = tried
  const isKnown =
    waiting !== null && waiting.at === at && waiting.attempts === attempts && waiting.since <= now
  const since = isKnown ? waiting.since : now
  return now - since >= pauseAfter(attempts)
    ? { is: 'due' }
    : { is: 'wait', waiting: { at, attempts, since } }
}
