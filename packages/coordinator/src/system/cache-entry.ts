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

export const isSameSources = (a: readonly unknown[], b: readonly unknown[]): boolean =>
  a.length === b.length && a.every((source, at) => source === b[at])

/** Returns the entry if its sources are the same objects and `now` is within its period, otherwise null. */
export const validCacheEntry = <T>(
  entry: CacheEntry<T> | undefined,
  sources: readonly unknown[],
  now: Time,
): CacheEntry<T> | null =>
  entry !== undefined && now >= entry.from && now < entry.to && isSameSources(sources, entry.sources)
    ? entry
    : null
