import { type Plan, type HostId, createMessage } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import { agentsSkippedBy } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RunRow } from '../../store/runs.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { waitForLeftoverOrders } from '../../clusters/requests/plan-request.ts'
import { planAndAutoApprove, type PolicyDeps } from './auto-approve.ts'
import { createRequestPlan } from '../../clusters/plans/create-plan.ts'
import { hasNewNodeAddress } from '../../fleet/state/new-addresses.ts'
import { isOffline } from '../../fleet/state/queries.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { findRoutineHold } from '../../fleet/state/holds.ts'
import { actionsOf } from '../../core/rollouts/compare-plans.ts'

/**
 * The approver recorded when hosts that were offline during a run are updated later. No person has to approve
 * that, because it is the remainder of an approved plan.
 */
const APPROVER = 'catch-up'

/**
 * Returns the hosts that a run skipped and that have since come back online or been removed. A host with a
 * new address has to be moved instead, because the approved settings still name the old one.
 */
const returnedHosts = ({ state }: PolicyDeps, { resolved }: ClusterRow, run: RunRow): readonly HostId[] =>
  agentsSkippedBy(run).filter(
    (id) => !isOffline(state, id) && !hasNewNodeAddress(resolved, state.hosts.get(id)),
  )

/**
 * Only the changes that the skipped hosts missed were approved. Changes to any other host need the operator's
 * review.
 */
const checkOnlySkippedHosts =
  (left: readonly HostId[]) =>
  (plan: Plan): string | null => {
    const others = actionsOf(plan).some(({ change, host }) => !left.includes(change ?? host))
    return others ? 'other hosts need changes too: apply the spec again' : null
  }

/** Removes hosts that need no changes from the run's list of skipped hosts. */
const markCaughtUp = (context: PolicyDeps, run: RunRow, back: readonly HostId[]): Promise<void> =>
  context.withLock(async () => {
    const left = agentsSkippedBy(run).filter((id) => !back.includes(id))
    if (context.state.specRuns.get(run.cluster) !== run) return
    await commit(context, {
      runs: [{ ...run, state: left.length === 0 ? { kind: 'done' } : { kind: 'done', left } }],
    })
    context.state.cache.steps.delete(run.id)
  })

/** Whether a host that the cluster's spec run skipped is back online or was removed. */
export const isCatchUpDue = (context: PolicyDeps, cluster: ClusterRow): boolean => {
  const run = context.state.specRuns.get(cluster.name)
  return (
    run !== undefined &&
    mayGoAhead(context.state, cluster.name, 'routine-change') &&
    returnedHosts(context, cluster, run).length > 0
  )
}

export const findCatchUpHold = (context: PolicyDeps, cluster: ClusterRow): string | undefined => {
  const run = context.state.specRuns.get(cluster.name)
  const hosts = run === undefined ? [] : returnedHosts(context, cluster, run)
  return findRoutineHold(context.state, cluster.name, { kind: 'spec', origin: 'catch-up', hosts })
}

/**
 * Applies the changes that hosts missed while they were offline. It starts a separate run, which waits for
 * the upgrade window like any other.
 */
export const catchUpSkippedHosts = async (context: PolicyDeps, cluster: ClusterRow): Promise<void> => {
  const run = context.state.specRuns.get(cluster.name)
  if (run === undefined) return
  const back = returnedHosts(context, cluster, run)
  await waitForLeftoverOrders(context, cluster.name)
  const stored = await createRequestPlan(context, { cluster, requests: [], by: APPROVER })
  // A returning host may have reported in the meantime that it rolled the change back.
  if (context.state.specRuns.get(cluster.name)?.state.kind !== 'done') return
  if (actionsOf(stored.plan).length === 0) return markCaughtUp(context, run, back)
  const hosts = back.map((id) => hostNameOf(context.state, id)).join(', ')
  await planAndAutoApprove(context, cluster, {
    task: 'catch-up',
    kind: 'spec',
    by: APPROVER,
    startedMessage: createMessage('run.catches-up', { hosts, run: run.id }),
    plan: async () => stored,
    precondition: checkOnlySkippedHosts(agentsSkippedBy(run)),
  })
}
