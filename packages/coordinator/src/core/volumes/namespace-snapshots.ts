// Chooses the snapshots in which a namespace's restore looks for its objects.
import { DAY_MS, type Snapshot, type Time } from '@drover/protocol'
import type { NamespaceRestore } from '@drover/protocol/volumes'

/** For this long, a claim or a namespace that was created again counts as an accident. */
export const RECREATED_MS = 7 * DAY_MS

type Wanted = NamespaceRestore & {
  /** When the namespace that exists now was created. */
  readonly createdAt: Time | undefined
  readonly now: Time
}

/**
 * Takes the snapshots newest first, and returns them in the order to try. After a deletion, a GitOps tool or
 * a user may have installed the application again, and the snapshots since then lack what was made by hand.
 */
export const orderSnapshots = <S extends Pick<Snapshot, 'name' | 'at'>>(
  all: readonly S[],
  { snapshot, latest, createdAt, now }: Wanted,
): readonly S[] => {
  if (snapshot !== undefined) return all.filter(({ name }) => name === snapshot)
  if (latest === true || createdAt === undefined || now - createdAt > RECREATED_MS) return all
  const earlier = all.filter(({ at }) => at < createdAt)
  const recent = earlier.filter(({ at }, index) => index === 0 || now - at <= RECREATED_MS)
  return [...recent, ...all.filter(({ at }) => at >= createdAt), ...earlier.slice(recent.length)]
}
