// A restore takes a cluster back to a snapshot, and so leaves the snapshots after that one out of its history.
import type { ResolvedConfig, Snapshot, SnapshotRestore } from '@drover/protocol'
import { type ClaimBinding, claimNameOf } from '@drover/protocol/volumes'

type Restores = Pick<ResolvedConfig, 'restores'>

const MAX_RESTORES = 10

/** Returns the restores that have happened to data of this incarnation. */
export const restoresUpTo = ({ restores = [] }: Restores, incarnation: number): readonly SnapshotRestore[] =>
  restores.filter((one) => one.incarnation <= incarnation)

/** Returns the restore that has undone the changes in a snapshot, unless a later one has brought them back. */
export const restoreThatUndid = (
  restores: readonly SnapshotRestore[],
  { name, incarnation, at }: SnapshotRestore['snapshot'],
): SnapshotRestore | undefined => {
  let reached = Infinity
  for (const restore of restores.toReversed()) {
    // A later restore has gone back to before this one.
    if (restore.incarnation > reached) continue
    const { snapshot: base } = restore
    if (incarnation >= restore.incarnation || name === base.name) return undefined
    if (incarnation > base.incarnation || (incarnation === base.incarnation && at > base.at)) return restore
    reached = base.incarnation
  }
  return undefined
}

/** Returns the claims that still have a snapshot's volume in data of this incarnation, with their own. */
export const unappliedBindingsOf = (resolved: Restores, incarnation: number): readonly ClaimBinding[] =>
  restoresUpTo(resolved, incarnation).at(-1)?.bindings ?? []

/**
 * Adds a restore to a config that has its incarnation. It takes over what the last of the `earlier` ones has
 * left to bind.
 */
export const withRestore = (
  resolved: ResolvedConfig,
  earlier: readonly SnapshotRestore[],
  { name, incarnation, at }: Snapshot,
  newer: readonly ClaimBinding[],
): ResolvedConfig => {
  const all = [...(earlier.at(-1)?.bindings ?? []), ...newer]
  const bindings = [...new Map(all.map((one) => [claimNameOf(one.claim), one])).values()]
  const restore = {
    incarnation: resolved.incarnation,
    snapshot: { name, incarnation, at },
    ...(bindings.length > 0 && { bindings }),
  }
  return { ...resolved, restores: [...earlier, restore].slice(-MAX_RESTORES) }
}

/** Returns the config without the bindings that a run has applied. It is the same object if there are none. */
export const withoutAppliedBindings = (
  resolved: ResolvedConfig,
  isApplied: (binding: ClaimBinding) => boolean,
): ResolvedConfig => {
  const { restores = [] } = resolved
  if (restores.at(-1)?.bindings?.some(isApplied) !== true) return resolved
  const withoutApplied = ({ bindings = [], ...restore }: SnapshotRestore): SnapshotRestore => {
    const left = bindings.filter((one) => !isApplied(one))
    return left.length === 0 ? restore : { ...restore, bindings: left }
  }
  return { ...resolved, restores: restores.map(withoutApplied) }
}
