import type { Time } from '@drover/protocol'

/**
 * A cached value, the objects that it was computed from, and the period in milliseconds for which it is
 * valid.
 */
export type Kept<T> = {
  readonly sources: readonly unknown[]
  readonly from: Time
  readonly to: Time
  readonly made: T
}

/** Returns the entry if its sources are the same objects and `now` is within its period, otherwise null. */
export const stillGood = <T>(
  before: Kept<T> | undefined,
  sources: readonly unknown[],
  now: Time,
): Kept<T> | null =>
  before !== undefined &&
  now >= before.from &&
  now < before.to &&
  sources.length === before.sources.length &&
  sources.every((source, at) => source === before.sources[at])
    ? before
    : null
