import type { Ms, Time } from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'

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

export const MAX_RECHECK_INTERVAL_MS = 120_000
const MS_PER_HUNDRED_CLUSTERS = 6_000

/**
 * Returns how long a result may be reused while none of its inputs has changed. Only deadlines of many
 * minutes are noticed this much later, such as a snapshot that becomes overdue. The interval grows with the
 * fleet, so that rechecking costs the same at any size, and is 0 below 100 clusters.
 */
export const recheckIntervalOf = ({ clusters }: Pick<FleetState, 'clusters'>): Ms =>
  Math.min(MAX_RECHECK_INTERVAL_MS, Math.floor(clusters.size / 100) * MS_PER_HUNDRED_CLUSTERS)
