import type { ClusterSpec, Time } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { ReleaseOffer } from '../../store/setting-values.ts'
import type { CacheEntry } from '../../system/cache-entry.ts'
import { skipIdOf } from '../../fleet/state/skipped-releases.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** When a cluster gets a release, and the times as its status shows them. */
export type PatchSchedule = { readonly installAt: Time; readonly at: string; readonly since: string }

/** What `upgrade.autoPatch` knows about k3s releases. The maps are by `offerKeyOf`. */
export type PatchReleases = {
  /** The releases on offer. They are stored in the database, and this map changes only after a commit. */
  readonly offers: Map<string, ReleaseOffer>
  /**
   * When this process last checked each offer. An offer from before the process started may have been
   * withdrawn since.
   */
  readonly checkedAt: Map<string, Time>
  /** A cache, because time zones are slow and a rollout asks about each waiting cluster every second. */
  readonly schedules: WeakMap<ClusterRow, CacheEntry<PatchSchedule>>
  /** The file `removed`, which outlasts a restore of the database. */
  removals: { readonly has: (id: string) => boolean }
}

export const patchReleasesOf = defineFeatureState((): PatchReleases => ({
  offers: new Map(),
  checkedAt: new Map(),
  schedules: new WeakMap(),
  removals: new Set(),
}))

/** Returns a release's minor version in the form that channels use, such as `v1.36`. */
export const minorVersionOf = (version: string): string => version.split('.', 2).join('.')

/** Clusters with the same origin and minor version share one lookup. */
export const offerKeyOf = ({ origin, version }: ClusterSpec['k3s']): string =>
  `${origin}/${minorVersionOf(version)}`

/** True for a release that the cluster must not get automatically. */
export const isReleaseSkipped = (
  { removals }: PatchReleases,
  cluster: ClusterRow,
  version: string,
): boolean => removals.has(skipIdOf(cluster.uid, version))
