import type { Time } from '@drover/protocol'

type Failure = { readonly count: number; readonly retryAt: Time; readonly message: string }

/** Tracks the failing jobs of one target, by key. A job's delay doubles with each failure. */
export type RetrySchedule = {
  readonly isDue: (key: string) => boolean
  readonly failuresOf: (key: string) => number
  /** Records a failure, and returns whether its message is new. */
  readonly fail: (key: string, message: string) => boolean
  readonly forget: (isOver: (key: string) => boolean) => void
  /** The message of the latest failure that isn't over. */
  readonly error: () => string | null
}

const [MIN_DELAY_MS, MAX_DELAY_MS] = [5_000, 300_000]

export const createRetrySchedule = (now: () => Time): RetrySchedule => {
  const failures = new Map<string, Failure>()
  const failuresOf = (key: string): number => failures.get(key)?.count ?? 0
  return {
    failuresOf,
    isDue: (key) => now() >= (failures.get(key)?.retryAt ?? 0),
    fail: (key, message) => {
      const [count, isNew] = [failuresOf(key), failures.get(key)?.message !== message]
      failures.delete(key)
      const retryAt = now() + Math.min(MAX_DELAY_MS, MIN_DELAY_MS * 2 ** count)
      failures.set(key, { count: count + 1, retryAt, message })
      return isNew
    },
    forget: (isOver) => {
      for (const key of failures.keys()) if (isOver(key)) failures.delete(key)
    },
    error: () => [...failures.values()].at(-1)?.message ?? null,
  }
}
