// Finds the k3s upgrade that a cluster will get in one of its next maintenance windows, or once it can be downloaded.
import type { PlannerInput } from '@drover/protocol'
import { autoPatchDelayMs } from '@drover/protocol/maintenance'
import { findClusterItem } from '../../clusters/auto-patch/release-rollouts.ts'
import { goesOnByItself, isWaitingForTurn } from '../../core/rollouts/rollout.ts'
import type { Context } from '../../fleet/context.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import { patchOutlookOf } from '../../health/status/auto-patch.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { resolvePatch } from '../policies/plan-patch.ts'
import { readApprovedPlan, windowObstacleOf } from '../rollouts/kinds/apply.ts'
import { openSpecRollouts, specParamsOf } from '../rollouts/specs/params.ts'
import { type StoppedDownload, stoppedDownloadOf } from '../../hosts/releases/preparations.ts'

export type UpcomingUpgrade = Partial<StoppedDownload> & {
  readonly key: string
  readonly isWindowOpen: () => boolean
  /** A patch release's binary isn't run before the spec's delay has passed. */
  readonly mayUnpack: boolean
  /** Returns the cluster's config after the upgrade, or why it isn't known. */
  readonly resolve: () => Promise<Pick<PlannerInput, 'spec' | 'resolved'> | string>
}

const findWaitingRun = ({ state }: Context, cluster: ClusterRow): UpcomingUpgrade | null => {
  const run =
    clusterActivityOf(state, cluster.name) === 'scheduled'
      ? { key: `run ${cluster.spec.k3s.version}` }
      : stoppedDownloadOf(state, cluster)
  return run && { ...run, isWindowOpen: () => false, mayUnpack: false, resolve: async () => cluster }
}

const findRolloutTurn = (context: Context, { name }: ClusterRow): UpcomingUpgrade | null => {
  const item = openSpecRollouts(context.state)
    .filter(goesOnByItself)
    .flatMap((rollout) => findClusterItem(rollout, name) ?? [])
    .findLast(isWaitingForTurn)
  if (item === undefined || specParamsOf(item).window === null) return null
  return {
    key: `plan ${item.plan ?? ''}`,
    isWindowOpen: () => windowObstacleOf(context, item) === null,
    mayUnpack: true,
    resolve: async () => (await readApprovedPlan(context, item)).plan,
  }
}

const findPatch = (context: Context, cluster: ClusterRow): UpcomingUpgrade | null => {
  const now = context.now()
  const { state, release } = patchOutlookOf(context.state, cluster, now) ?? {}
  if (!release?.version || (state !== 'waiting' && state !== 'due')) return null
  const { version, since } = release
  const mayUnpack = now - Number(since) >= Number(autoPatchDelayMs(cluster.spec))
  return {
    key: `patch ${version}`,
    isWindowOpen: () => state === 'due',
    mayUnpack,
    resolve: () => resolvePatch(context, cluster, version),
  }
}

export const findUpcomingUpgrade = (context: Context, cluster: ClusterRow): UpcomingUpgrade | null => {
  const waiting = findWaitingRun(context, cluster)
  if (waiting?.stoppedRun !== undefined) return waiting
  return findRolloutTurn(context, cluster) ?? waiting ?? findPatch(context, cluster)
}
