import { createHash } from 'node:crypto'
import { compareK3sVersions } from '@drover/protocol'
import { isDroppedByUser, patchVersionOf } from '../../core/rollouts/patch-rollout.ts'
import { isAutoPatchRun } from '../../core/run/purpose.ts'
import type { Changes } from '../../store/changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RolloutChange } from '../../store/rollouts.ts'
import type { RunRow } from '../../store/runs.ts'

export const skipIdOf = (uid: string, version: string): string =>
  `k3s-${createHash('sha256').update(`${uid}/${version}`).digest('hex').slice(0, 32)}`

/** True if a run was cancelled, has failed or needs attention. */
export const hasGivenUp = ({ state: { kind } }: RunRow): boolean =>
  kind === 'cancelled' || kind === 'failed' || kind === 'asking'

const droppedReleaseIdsOf = ({ rollout, changedItems }: RolloutChange): readonly string[] =>
  rollout.kind === 'auto-patch'
    ? changedItems.filter(isDroppedByUser).map(({ uid }) => skipIdOf(uid ?? '', patchVersionOf(rollout)))
    : []

/**
 * Returns the IDs of the releases that clusters skip because of these changes. A release is skipped when a
 * spec downgrades from it, an automatic upgrade to it stops, or the cluster is taken out of its rollout.
 * `before` has the clusters from before the changes.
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
