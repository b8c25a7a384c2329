import type { Ms, Snapshot, Time } from '@drover/protocol'

/** A server's clock may be this far ahead before the dates of its snapshots are distrusted. */
const MAX_CLOCK_SKEW_MS: Ms = 3_600_000

/**
 * True for a snapshot that is dated later than a time at which it already existed. For a backup that is the
 * time of its arrival, so it stays misdated after the calendar has caught up with it.
 */
export const isMisdated = (snapshot: Pick<Snapshot, 'at'>, existedAt: Time): boolean =>
  snapshot.at > existedAt + MAX_CLOCK_SKEW_MS
