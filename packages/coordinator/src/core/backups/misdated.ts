import type { Ms, Snapshot, Time } from '@drover/protocol'

/** A server's clock may be this far ahead before the dates of its snapshots are distrusted. */
const MAX_CLOCK_SKEW_MS: Ms = 3_600_000

/**
 * True if a snapshot's timestamp is later than `existedAt`, a time when it was known to exist. For a backup,
 * pass its upload time, so that it stays flagged even after its false date has passed.
 */
export const isSnapshotFutureDated = (snapshot: Pick<Snapshot, 'at'>, existedAt: Time): boolean =>
  snapshot.at > existedAt + MAX_CLOCK_SKEW_MS
