import { createMessage } from '@drover/protocol'
import { hasMissedTurn, patchStrategyOf, withItem } from '../../core/rollouts/patch-rollout.ts'
import { newItem, type Rollout, type RolloutItem } from '../../core/rollouts/rollout.ts'
import { isAutoPatchRun } from '../../core/run/purpose.ts'
import type { Context } from '../../fleet/context.ts'
import { assertNotSuperseded } from '../../fleet/leadership/supersede.ts'
import { findClusterItem, findPatchRollout } from '../../clusters/auto-patch/release-rollouts.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { patchOutlookOf } from '../../health/status/auto-patch.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { advanceRollout } from '../rollouts/advance-rollouts.ts'
import { emptyRollout, sortItems, startedRollout } from '../rollouts/create-rollout.ts'
import { saveRollouts } from '../rollouts/save-rollout.ts'
import { findUnhealthy, hasRunJustEnded } from './auto-approve.ts'
import { PATCH_APPROVER, planPatch } from './plan-patch.ts'

type AwaitedRelease = { readonly version: string; readonly isDue: boolean }

/** Returns the release that a cluster is to get, now or later. */
const awaitedReleaseOf = ({ state, now }: Context, cluster: ClusterRow): AwaitedRelease | null => {
  const outlook = patchOutlookOf(state, cluster, now())
  const version = outlook?.release?.version ?? null
  return outlook === null || version === null || !['waiting', 'due', 'blocked'].includes(outlook.state)
    ? null
    : { version, isDue: outlook.state === 'due' }
}

/**
 * Whether a cluster has to be added to the rollout of its next patch release. The first cluster that is due
 * starts the rollout. The other clusters join immediately, so that cancelling the rollout drops the release
 * for them too.
 */
export const needsPatchRollout = (context: Context, cluster: ClusterRow): boolean => {
  const release = awaitedReleaseOf(context, cluster)
  if (release === null) return false
  const rollout = findPatchRollout(context.state, release.version)
  if (rollout === undefined) return release.isDue
  const item = findClusterItem(rollout, cluster.name)
  return item?.uid !== cluster.uid || item.state === 'skipped' || (release.isDue && hasMissedTurn(item))
}

const waitingItemOf = ({ name, uid }: ClusterRow): RolloutItem => newItem({ name, cluster: name, uid })

/**
 * Returns a cluster's item for a new rollout, or null. If an earlier rollout or Drover version left an
 * automatic upgrade to this release unfinished, that cluster becomes the canary.
 */
const firstItemOf = (context: Context, cluster: ClusterRow, version: string): RolloutItem | null => {
  if (awaitedReleaseOf(context, cluster)?.version === version) return waitingItemOf(cluster)
  const run = context.state.specRuns.get(cluster.name)
  if (cluster.spec.k3s.version !== version || run === undefined) return null
  if (!isAutoPatchRun(run) || run.state.kind === 'done') return null
  const { id, startedAt } = run
  return {
    ...waitingItemOf(cluster),
    state: 'running',
    isCanary: true,
    wave: 1,
    attempt: 1,
    run: id,
    startedAt,
  }
}

/** Starts a rollout of all clusters that await a release, whatever their windows and delays. */
const startPatchRollout = async (context: Context, version: string): Promise<Rollout> => {
  const clusters = [...context.state.clusters.values()]
  const items = sortItems(clusters.flatMap((cluster) => firstItemOf(context, cluster, version) ?? []))
  const request = {
    kind: 'auto-patch',
    title: `upgrade k3s to ${version}`,
    params: version,
    strategy: patchStrategyOf(items.length),
    by: PATCH_APPROVER,
  } as const
  const wave = items.some(({ isCanary }) => isCanary) ? 1 : 0
  const draft = { ...emptyRollout(request, context.now()), items, wave }
  const { after, event } = startedRollout(draft, PATCH_APPROVER, context.now())
  await saveRollouts(context, [{ before: null, after }], [event])
  return after
}

/** Throws the reason why a cluster can't be upgraded, which the status shows while the task backs off. */
const assertUpgradable = async (context: Context, cluster: ClusterRow, version: string): Promise<void> => {
  const why = await planPatch(context, cluster, version)
  if (typeof why !== 'string') return
  const { name } = cluster
  if (why !== policyFailure(context.state, 'auto-patch', name)) {
    const message = createMessage('patch.blocked', { cluster: name, version, why })
    await context.emitEvent({ cluster: name, at: context.now(), said: message })
  }
  throw new Error(why)
}

/** Puts a cluster into its release's rollout, which decides when it is upgraded. */
export const joinPatchRollout = async (
  context: Context,
  cluster: ClusterRow,
  signal: AbortSignal,
): Promise<void> => {
  const release = awaitedReleaseOf(context, cluster)
  if (release === null) return
  const { version, isDue } = release
  const open = findPatchRollout(context.state, version)
  const item = open && findClusterItem(open, cluster.name)
  if (isDue && (open === undefined || (item !== undefined && hasMissedTurn(item)))) {
    if (hasRunJustEnded(context, cluster) && (await findUnhealthy(context, cluster)) !== null) return
    await assertUpgradable(context, cluster, version)
  }
  const started = await context.withLock(async () => {
    assertNotSuperseded(context.state)
    // A user may have changed the cluster, or skipped it, during the planning.
    const isCurrent = context.state.clusters.get(cluster.name) === cluster
    if (!isCurrent || awaitedReleaseOf(context, cluster)?.version !== version) return null
    const before = findPatchRollout(context.state, version)
    if (before === undefined) return isDue ? startPatchRollout(context, version) : null
    await saveRollouts(context, [{ before, after: withItem(before, waitingItemOf(cluster)) }])
    return null
  })
  // Start the canary now, while the result of `assertUpgradable` is still current.
  if (started !== null) await advanceRollout(context, started.id, signal)
}
