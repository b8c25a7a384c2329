import type { Ms, Time } from '@drover/protocol'

/** How often a scheduled job was attempted according to the journals, and whether the last attempt failed. */
export type JobAttempts = { readonly attempts: number; readonly failed: boolean }

/**
 * A failed scheduled job awaiting a retry. `at` is its planned time, and `since` is when this process saw the
 * failure, in ms.
 */
export type PendingRetry = { readonly at: Time; readonly attempts: number; readonly since: Time }

/** Whether a scheduled job needs no retry, must wait, or should be retried now. */
export type RetryDecision =
  | { readonly is: 'none' }
  | { readonly is: 'wait'; readonly waiting: PendingRetry }
  | { readonly is: 'due' }

const MINUTE_MS: Ms = 60_000
/** The delay after each failed attempt. The last value applies to all further attempts. */
const RETRY_DELAYS_MS: readonly Ms[] = [MINUTE_MS, 5 * MINUTE_MS, 15 * MINUTE_MS, 60 * MINUTE_MS]
/** The maximum number of attempts for one planned run. */
export const MAX_JOB_ATTEMPTS = 12

const retryDelayMs = (attempts: number): Ms =>
  RETRY_DELAYS_MS[Math.min(attempts, RETRY_DELAYS_MS.length) - 1] ?? MINUTE_MS

/**
 * Decides whether to retry a schedule's last job. The delay counts from when this process saw the failure, so
 * a clock change can't cause a burst of retries. A restart, or a clock set back, only restarts the delay.
 */
export const decideJobRetry = (input: {
  readonly at: Time
  readonly tried: JobAttempts | null
  readonly waiting: PendingRetry | null
  readonly now: Time
}): RetryDecision => {
  const { at, tried, waiting, now } = input
  if (tried === null || !tried.failed || tried.attempts >= MAX_JOB_ATTEMPTS) return { is: 'none' }
  const { attempts } = tried
  const isKnown =
    waiting !== null && waiting.at === at && waiting.attempts === attempts && waiting.since <= now
  const since = isKnown ? waiting.since : now
  return now - since >= retryDelayMs(attempts)
    ? { is: 'due' }
    : { is: 'wait', waiting: { at, attempts, since } }
}
