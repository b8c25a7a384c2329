import type { ApiLimits } from './limits.ts'

const WINDOW_MS = 60_000
const MAX_TRACKED_ADDRESSES = 10_000

/**
 * Counts failed authentications per address. After too many in a minute, the address is blocked for a while,
 * even with a valid token.
 */
export type AuthFailureLimit = {
  readonly recordFailure: (address: string) => void
  /** Returns how long the address remains blocked, or 0 if it isn't blocked. */
  readonly blockedForMs: (address: string) => number
}

type Failures = { readonly count: number; readonly until: number }

/** Creates the limit. Counts are kept in memory, for the most recently failing addresses only. `now` is in ms. */
export const createAuthFailureLimit = (
  now: () => number,
  { perMinute, refusedMs }: ApiLimits['failedTokens'],
): AuthFailureLimit => {
  const failures = new Map<string, Failures>()
  const current = (address: string): Failures => {
    const found = failures.get(address)
    return found === undefined || now() > found.until ? { count: 0, until: now() + WINDOW_MS } : found
  }
  return {
    recordFailure: (address) => {
      const { count, until } = current(address)
      failures.delete(address)
      const [oldest] = failures.keys()
      if (failures.size >= MAX_TRACKED_ADDRESSES && oldest !== undefined) failures.delete(oldest)
      failures.set(address, { count: count + 1, until: count + 1 === perMinute ? now() + refusedMs : until })
    },
    blockedForMs: (address) => {
      const { count, until } = current(address)
      return count < perMinute ? 0 : until - now()
    },
  }
}
