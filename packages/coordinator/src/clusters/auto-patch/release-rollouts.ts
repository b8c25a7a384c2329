import { patchVersionOf } from '../../core/rollouts/patch-rollout.ts'
import type { Rollout, RolloutItem } from '../../core/rollouts/rollout.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Returns the open rollout that installs a patch release. There is at most one that isn't cancelled. */
export const findPatchRollout = (
  { rollouts }: FleetState,
  version: string | null | undefined,
): Rollout | undefined =>
  [...rollouts.values()].find(
    (one) => one.kind === 'auto-patch' && one.state !== 'cancelled' && patchVersionOf(one) === version,
  )

const itemsByCluster = memoizeByIdentity(
  ({ items }: Rollout) => new Map(items.map((item) => [item.cluster, item])),
)

/** Returns a cluster's item. It is asked for every cluster every second, so it uses an index. */
export const findClusterItem = (rollout: Rollout, cluster: string): RolloutItem | undefined =>
  itemsByCluster(rollout).get(cluster)
