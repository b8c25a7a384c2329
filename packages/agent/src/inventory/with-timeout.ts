import { setTimeout as wait } from 'node:timers/promises'

/**
 * Returns the result of `run`, or null if it throws or takes longer than `ms`. The call isn't cancelled,
 * because the process exits soon anyway.
 */
export const withTimeoutOrNull = async <T>(run: () => Promise<T>, ms = 30_000): Promise<T | null> => {
  const stop = new AbortController()
  const timeout = wait(ms, null, { signal: stop.signal, ref: false }).catch(() => null)
  try {
    return await Promise.race([run(), timeout])
  } catch {
    return null
  } finally {
    stop.abort()
  }
}
