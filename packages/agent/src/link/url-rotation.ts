import { BACKOFF, backoffMs, refusalBackoffMs } from '../core/backoff.ts'
import type { DisconnectCause } from './types.ts'

/** `openMs` is how long the session lasted, or 0 if none opened. */
export type AttemptOutcome = {
  cause: DisconnectCause
  retryAfterMs: number
  openMs: number
  hasTimedOut?: boolean
}

/** Chooses the next URL to try, and when. The first of the URLs is the one that worked last. */
export type UrlRotation = {
  readonly pick: (urls: readonly string[]) => string
  readonly delayAfter: (outcome: AttemptOutcome, tried: { url: string; count: number }) => number
}

const NEXT_URL_DELAY_MS = 250

const backoffAfter = ({ cause, retryAfterMs }: AttemptOutcome, failures: number): number =>
  cause.code === 'refused'
    ? refusalBackoffMs(
        { code: cause.refuse, retryAfterMs: Math.min(retryAfterMs, BACKOFF.hourMs) },
        failures,
        Math.random(),
      )
    : backoffMs(failures, Math.random())

const isUnanswered = ({ openMs, cause: { code } }: AttemptOutcome): boolean =>
  openMs === 0 && code !== 'refused' && code !== 'superseded'

/**
 * Tries all URLs before backing off, because a standby may have taken over at one of them. The backoff is
 * reset after a session that lasted `stableMs` or used a different URL than the previous session.
 */
export const createUrlRotation = (stableMs: number): UrlRotation => {
  let index = 0
  let failures = 0
  let sessionUrl = ''
  return {
    pick: (urls) => urls[index % urls.length] ?? '',
    delayAfter: (outcome, { url, count }) => {
      if (outcome.openMs === 0) index += 1
      else {
        if (outcome.openMs >= stableMs || (sessionUrl !== '' && url !== sessionUrl)) failures = 0
        sessionUrl = url
        index = outcome.hasTimedOut === true ? 1 : 0
      }
      if (isUnanswered(outcome) && index % count > 0) return NEXT_URL_DELAY_MS
      failures += 1
      return backoffAfter(outcome, failures - 1)
    },
  }
}
