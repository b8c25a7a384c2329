import type { Time } from '@drover/protocol'

/**
 * A cached value, the objects that it was computed from, and the period in milliseconds for which it is
 * valid.
 */
export type CacheEntry<T> = {
  readonly sources: readonly unknown[]
  readonly from: Time
  readonly to: Time
  readonly made: T
}

/** Returns the entry if its sources are the same objects and `now` is within its period, otherwise null. */
export const validCacheEntry = <T>(
  entry: CacheEntry<T> | undefined,
  sources: readonly unknown[],
  now: Time,
): CacheEntry<T> | null =>
  entry !== undefined &&
  now >= entry.from &&
  now < entry.to &&
  sources.length === entry.sources.length &&
  sources.every((source, at) => source === entry.sources[at])
    ? entry
    : null
