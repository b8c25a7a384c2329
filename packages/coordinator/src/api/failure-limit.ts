import type { ApiLimits } from './limits.ts'

const WINDOW = 60_000
const REMEMBERED = 10_000

/**
 * Counts failed authentications per address. After too many in a minute, the address is blocked for a while,
 * even with a valid token.
 */
export type FailureLimit = {
  readonly note: (address: string) => void
  /** Returns how long the address remains blocked, or 0 if it isn't blocked. */
  readonly refusedFor: (address: string) => number
}

type Failures = { readonly count: number; readonly until: number }

/**
 * Creates the limit. Counts are kept in memory, for the most recently failing addresses only. `now` is in ms.
 */
export const createFailureLimit = (
  now: () => number,
  { perMinute, refusedMs }: ApiLimits['failedTokens'],
): FailureLimit => {
  const failures = new Map<string, Failures>()
  const current = (address: string): Failures => {
    const found = failures.get(address)
    return found === undefined || now() > found.until ? { count: 0, until: now() + WINDOW } : found
  }
  return {
    note: (address) => {
      const { count, until } = current(address)
      failures.delete(address)
      const [oldest] = failures.keys()
      if (failures.size >= REMEMBERED && oldest !== undefined) failures.delete(oldest)
      failures.set(address, { count: count + 1, until: count + 1 === perMinute ? now() + refusedMs : until })
    },
    refusedFor: (address) => {
      const { count, until } = current(address)
      return count < perMinute ? 0 : until - now()
    },
  }
}
