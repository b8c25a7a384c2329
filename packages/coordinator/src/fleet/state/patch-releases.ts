import { createHash } from 'node:crypto'
import { type ClusterSpec, compareK3sVersions, type Time } from '@drover/protocol'
import { isDroppedByUser, patchVersionOf } from '../../core/rollouts/patch-rollout.ts'
import { isAutoPatchRun } from '../../core/run/purpose.ts'
import type { Changes } from '../../store/changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RolloutChange } from '../../store/rollouts.ts'
import type { RunRow } from '../../store/runs.ts'
import type { ReleaseOffer } from '../../store/setting-values.ts'
import type { CacheEntry } from './cache-entry.ts'

/** When a cluster gets a release, and the times as its status shows them. */
export type PatchSchedule = { readonly installAt: Time; readonly at: string; readonly since: string }

/** What `upgrade.autoPatch` knows about k3s releases. The maps are by `offerKeyOf`. */
export type PatchReleases = {
  /** They are stored, and changed only after a commit. */
  readonly offers: Map<string, ReleaseOffer>
  /** When this process last looked. An offer from before its start may have been withdrawn since. */
  readonly checkedAt: Map<string, Time>
  /** A cache, because time zones are slow and a rollout asks about each waiting cluster every second. */
  readonly schedules: WeakMap<ClusterRow, CacheEntry<PatchSchedule>>
  /** The file `removed`, which outlasts a restore of the database. */
  removals: { readonly has: (id: string) => boolean }
}

export const emptyPatchReleases = (): PatchReleases => ({
  offers: new Map(),
  checkedAt: new Map(),
  schedules: new WeakMap(),
  removals: new Set(),
})

/** Returns a release's minor version in the form that channels use, such as `v1.36`. */
export const minorVersionOf = (version: string): string => version.split('.', 2).join('.')

/** Clusters with the same origin and minor version share one lookup. */
export const offerKeyOf = ({ origin, version }: ClusterSpec['k3s']): string =>
  `${origin}/${minorVersionOf(version)}`

const skipIdOf = (uid: string, version: string): string =>
  `k3s-${createHash('sha256').update(`${uid}/${version}`).digest('hex').slice(0, 32)}`

/** True for a release that the cluster must not get automatically. */
export const isReleaseSkipped = (
  { removals }: PatchReleases,
  cluster: ClusterRow,
  version: string,
): boolean => removals.has(skipIdOf(cluster.uid, version))

/** True if a run was cancelled, has failed or needs attention. */
export const hasGivenUp = ({ state: { kind } }: RunRow): boolean =>
  kind === 'cancelled' || kind === 'failed' || kind === 'asking'

const droppedReleaseIdsOf = ({ rollout, changedItems }: RolloutChange): readonly string[] =>
  rollout.kind === 'auto-patch'
    ? changedItems.filter(isDroppedByUser).map(({ uid }) => skipIdOf(uid ?? '', patchVersionOf(rollout)))
    : []

/**
 * Returns the IDs of the releases that these changes give up: by a spec that goes back, by an automatic
 * upgrade that stops, or by taking a cluster out of the release's rollout. `before` has the clusters as they
 * were.
 */
export const skippedReleaseIdsOf = (
  before: ReadonlyMap<string, ClusterRow>,
  { clusters = [], runs = [], rollouts = [] }: Changes,
): readonly string[] =>
  [
    ...clusters.flatMap(({ name, spec }) => {
      const old = before.get(name)
      return old !== undefined && compareK3sVersions(spec.k3s.version, old.spec.k3s.version) < 0 ? [old] : []
    }),
    ...runs
      .filter((run) => isAutoPatchRun(run) && hasGivenUp(run))
      .flatMap(({ id, cluster }) =>
        [before.get(cluster) ?? []].flat().filter(({ specRun }) => specRun === id),
      ),
  ]
    .map((cluster) => skipIdOf(cluster.uid, cluster.spec.k3s.version))
    .concat(rollouts.flatMap(droppedReleaseIdsOf))
