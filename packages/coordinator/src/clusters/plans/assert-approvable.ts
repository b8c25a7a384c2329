// The checks that refuse a plan's approval.
import { DroverError, type Effect, type HostId, type Plan } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, PlanningDeps } from '../../fleet/context.ts'
import { approvalKeyOf } from '../../core/reconciler/check-approval.ts'
import { buildPlan } from '../../core/reconciler/build-plan.ts'
import { planBaseVersionOf } from '../../store/clusters.ts'
import { readPlanMetadata } from '../../store/plan-notes.ts'
import { type PlanRow, readRunIdOfPlan } from '../../store/plans.ts'
import {
  clusterOfHost,
  isHostOnline,
  memberHostsOf,
  openRequests,
  recentRunsOf,
} from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { assertSecretsStored } from './plan-secrets.ts'
import { hostsInPlan } from './create-plan.ts'
import { withRemovalFacts } from '../maintenance/maintenance-facts.ts'
import { reportedIncarnationOf } from '../../hosts/orders/host-incarnation.ts'
import { openOrders } from '../open-orders.ts'
import { buildPlannerInput } from '../planner-input.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { actionsOf } from '../../core/rollouts/compare-plans.ts'
import { findUnapprovedEffects } from '../../core/effects/compare-effects.ts'
import { approvedEffectsOf } from '../../core/effects/derive-effects.ts'
import { formatEffects } from '../../core/effects/describe-effects.ts'
import { readSurroundings } from './surroundings.ts'
import type { RunOrigin } from '../../core/run/purpose.ts'

type Deps = ChangeDeps & PlanningDeps

/**
 * Whether another plan for the cluster was approved after this one was created. An approval stores the plan's
 * whole spec and resolved config, so approving this one would undo the other.
 */
export const isPlanOutOfDate = ({ clusters, runs }: FleetState, plan: PlanRow): boolean => {
  const cluster = clusters.get(plan.cluster)
  if (plan.base !== null && plan.base !== planBaseVersionOf(cluster)) return true
  // Compare timestamps only if revisions can't be compared: Drover 0.1.0 stored the plan without one, or the
  // cluster was created and deleted meanwhile.
  return (
    (plan.base === null || cluster === undefined) &&
    (runs.get(plan.cluster)?.startedAt ?? 0) > plan.created_at
  )
}

/**
 * A plan can be approved or discarded only once. This is read from the database under the lock, because the
 * caller's row may predate another approval.
 */
export const assertUndecided = async ({ db }: Deps, id: string): Promise<void> => {
  const run = await readRunIdOfPlan(db, id)
  if (run !== null)
    throw new DroverError('resource.conflict', `this plan has already been approved, as run ${run}`)
  const { discardedBy } = await readPlanMetadata(db, id)
  if (discardedBy !== null)
    throw new DroverError('resource.conflict', `${discardedBy} has discarded this plan`)
}

export const assertNotShuttingDown = ({ state }: Deps, { cluster }: Plan): void => {
  if (!mayGoAhead(state, cluster, 'approval'))
    throw new DroverError(
      'resource.conflict',
      `${cluster} is shutting down: stop that first with drover cancel ${state.runs.get(cluster)?.id ?? ''}`,
    )
}

export const assertNoFatalFindings = (plan: Plan): void => {
  const fatal = plan.findings.filter((finding) => finding.level === 'fatal').length
  if (fatal > 0)
    throw new DroverError(
      'forecast.fatal',
      `the plan has ${String(fatal)} ${fatal === 1 ? 'error' : 'errors'}`,
    )
}

/** Only a person can accept a loss whose extent is unknown. */
export const assertLossesKnown = (context: Deps, plan: Plan, origin: RunOrigin): void => {
  const unknown = (plan.effects ?? []).filter(({ kind }) => kind === 'unknown-loss')
  if (origin !== 'user' && unknown.length > 0)
    throw new DroverError(
      'resource.conflict',
      `the plan ${describe(context, plan, unknown)}: review it with drover apply ${plan.cluster}`,
    )
}

/**
 * Throws if the cluster has changed since the plan was made. With the commit that follows under the same
 * lock, which increments the cluster's generation, this forms a compare-and-swap.
 */
export const assertCurrent = ({ state }: Deps, row: PlanRow): void => {
  if (!isPlanOutOfDate(state, row)) return
  const run = recentRunsOf(state, row.cluster).at(-1) ?? state.runs.get(row.cluster)
  throw new DroverError(
    'forecast.stale',
    run === undefined
      ? `cluster ${row.cluster} has changed since this plan was made`
      : `${run.approvedBy} has approved another plan for ${row.cluster} since this one was made (run ${run.id})`,
  )
}

/** A plan that turns out to be stale stops awaiting approval, or the status would go on advising it. */
export const assertStillValid = async (context: Deps, { id }: PlanRow, plan: Plan): Promise<void> => {
  try {
    await assertSecretsStored(context, plan)
    assertHostsAvailable(context, plan)
    assertNoMemberForgotten(context, plan)
    assertRestoreNotBegun(context, plan)
    await assertSameOutcome(context, plan)
  } catch (error) {
    if (error instanceof DroverError && error.code === 'forecast.stale')
      await commit(context, { stalePlans: [id] })
    throw error
  }
}

/** A plan that abandons a restore has the incarnation from before it. */
const assertRestoreNotBegun = ({ state }: Deps, { cluster, resolved }: Plan): void => {
  const stored = state.clusters.get(cluster)?.resolved
  if (stored === undefined || stored.incarnation <= resolved.incarnation) return
  if (
    reportedIncarnationOf(state, cluster, stored.seed) > resolved.incarnation ||
    openOrders(state, cluster).some(({ kind }) => kind === 'k3s.restore')
  )
    throw new DroverError('forecast.stale', `the restore of ${cluster} has begun since this plan was made`)
}

/** A plan simply leaves out a host that has yet to join. The run before it may have joined that host since. */
const assertNoMemberForgotten = ({ state }: Deps, { cluster, resolved }: Plan): void => {
  const joined = memberHostsOf(state, state.clusters.get(cluster)?.resolved.roles ?? {}).find(
    (host) =>
      resolved.roles[host.id] === undefined &&
      resolved.lost?.[host.id] === undefined &&
      isHostOnline(state, host) &&
      reportedIncarnationOf(state, cluster, host.id) === resolved.incarnation,
  )
  if (joined !== undefined)
    throw new DroverError('forecast.stale', `${joined.name} has joined ${cluster} since this plan was made`)
}

const assertHostsAvailable = (context: Deps, plan: Plan): void => {
  for (const id of hostsInPlan(plan)) {
    const other = clusterOfHost(context.state, id)
    if (other !== null && other.name !== plan.cluster) {
      throw new DroverError(
        'forecast.stale',
        `${hostNameOf(context.state, id)} has been given to cluster ${other.name} in the meantime`,
      )
    }
    if (!context.state.hosts.has(id))
      throw new DroverError('forecast.stale', `host ${id} has been removed in the meantime`)
  }
}

/**
 * Plans again with the plan's own resolved config. Throws if that does harm that the user didn't see, or has
 * other actions.
 */
const assertSameOutcome = async (context: Deps, plan: Plan): Promise<void> => {
  const surroundings = await readSurroundings(context, plan, plan.recovery)
  const requests = openRequests(context.state, plan.cluster).filter((request) =>
    plan.requests.includes(request.id),
  )
  if (requests.length < plan.requests.length)
    throw new DroverError('forecast.stale', 'the request behind this plan is no longer open')
  // Include hosts that were declared lost: they have no role, but the plan cleans up any that have come back.
  const involved = [...hostsInPlan(plan), ...(Object.keys(plan.resolved.lost ?? {}) as HostId[])]
  const current = buildPlannerInput(context, plan.cluster, { ...plan, hosts: involved, requests })
  const input = withRemovalFacts(context.state, current, current.now)
  const members: Record<string, unknown> = {}
  for (const id of involved) if (input.view.hosts[id] !== undefined) members[id] = input.view.hosts[id]
  const view = { ...input.view, hosts: members as typeof input.view.hosts }
  const replanned = buildPlan({ ...input, view }, undefined, surroundings)
  // A plan from before 0.42.0 doesn't say which claims it has shown.
  const shown = approvedEffectsOf(plan, { ...input, claimsAtRisk: undefined })
  const added = findUnapprovedEffects(replanned.effects ?? [], shown)
  if (added.length > 0)
    throw new DroverError('forecast.stale', `this plan now also ${describe(context, plan, added)}`)
  if (actionKeysOf(replanned) !== actionKeysOf(plan))
    throw new DroverError('forecast.stale', 'the hosts have changed since this plan was made')
}

const actionKeysOf = (plan: Plan): string => actionsOf(plan).map(approvalKeyOf).toSorted().join('\n')

const describe = ({ state }: Deps, { cluster }: Plan, effects: readonly Effect[]): string =>
  formatEffects(effects, { cluster, nameOf: (id) => hostNameOf(state, id) })
