import { compareK3sVersions, createMessage, DroverError, type Message } from '@drover/protocol'
import { hasMissedTurn, patchObstacleOf, patchVersionOf } from '../../../core/rollouts/patch-rollout.ts'
import type { ItemProgress, Obstacle, Rollout, RolloutItem } from '../../../core/rollouts/rollout.ts'
import type { Context } from '../../../fleet/context.ts'
import { patchOutlookOf } from '../../../health/status/auto-patch.ts'
import type { ClusterRow } from '../../../store/clusters.ts'
import { planPatch } from '../../policies/plan-patch.ts'
import { approveItemPlan, type ItemInRollout, progressOfRun, startItemRun } from '../item-run.ts'
import type { RolloutKind } from './kind.ts'

const CLUSTER_DELETED = { state: 'skipped', message: createMessage('rollout.item.deleted') } as const

const clusterOf = ({ state }: Context, { name, uid }: RolloutItem): ClusterRow | undefined => {
  const cluster = state.clusters.get(name)
  return cluster?.uid === uid ? cluster : undefined
}

const blockedMessageOf = ({ name }: RolloutItem): Message =>
  createMessage('rollout.item.patch-blocked', { cluster: name })

const obstacleOf = ({ state, now }: Context, rollout: Rollout, cluster: ClusterRow): Obstacle | null =>
  patchObstacleOf(patchVersionOf(rollout), {
    have: cluster.spec.k3s.version,
    outlook: patchOutlookOf(state, cluster, now()),
  })

const findRollback = (context: Context, rollout: Rollout, item: RolloutItem): Message | null => {
  const version = patchVersionOf(rollout)
  const have = clusterOf(context, item)?.spec.k3s.version ?? version
  return compareK3sVersions(have, version) < 0
    ? createMessage('rollout.item.patch-undone', { version })
    : null
}

/**
 * Starts a cluster's upgrade. A failure to start doesn't mean that the release is bad, so the cluster is
 * postponed and the other clusters go ahead.
 */
const upgrade = async (context: Context, subject: ItemInRollout): Promise<ItemProgress> => {
  const { rollout, item } = subject
  const cluster = clusterOf(context, item)
  if (cluster === undefined) return CLUSTER_DELETED
  // The cluster has had another run since the item's run. `progress` determines whether the upgrade is
  // complete.
  if (item.run !== null) return { state: 'running' }
  const obstacle = obstacleOf(context, rollout, cluster)
  if (obstacle !== null) return { ...obstacle, state: obstacle.state === 'skipped' ? 'skipped' : 'postponed' }
  const version = patchVersionOf(rollout)
  const blocked = { state: 'postponed', message: blockedMessageOf(item) } as const
  try {
    const planned = await planPatch(context, cluster, version)
    if (typeof planned === 'string') return blocked
    const progress = await approveItemPlan(context, subject, planned)
    await context.emitEvent({
      cluster: cluster.name,
      at: context.now(),
      ...(progress.run === undefined ? {} : { run: progress.run }),
      said: createMessage('patch.begun', { cluster: cluster.name, version, have: cluster.spec.k3s.version }),
    })
    return progress
  } catch (error) {
    if (error instanceof DroverError && error.code !== 'storage.full') return blocked
    throw error
  }
}

/** Upgrades the clusters that have `upgrade.autoPatch` to one release, each after its delay and in its window. */
export const AUTO_PATCH_KIND: RolloutKind = {
  obstacle: (context, rollout, item) => {
    const cluster = clusterOf(context, item)
    if (cluster === undefined) return CLUSTER_DELETED
    const blocked = hasMissedTurn(item)
      ? ({ state: 'pending', message: blockedMessageOf(item) } as const)
      : null
    return obstacleOf(context, rollout, cluster) ?? blocked
  },

  start: async (context, rollout, item) => {
    const rollback = item.run === null ? null : findRollback(context, rollout, item)
    return rollback === null
      ? startItemRun(context, { rollout, item }, () => upgrade(context, { rollout, item }))
      : { state: 'skipped', message: rollback }
  },

  // A later run that keeps the release, such as a user's apply, also completes the upgrade.
  progress: (context, rollout, item) => {
    const run = context.state.specRuns.get(item.name)
    if (run === undefined || clusterOf(context, item) === undefined) return CLUSTER_DELETED
    const rollback = findRollback(context, rollout, item)
    return rollback === null ? progressOfRun(context, run) : { state: 'failed', message: rollback }
  },

  findUndone: findRollback,
}
