import type { Plan } from '@drover/protocol'
import { createRequestPlan, type StoredPlan } from '../../clusters/plans/create-plan.ts'
import {
  type DeletionReview,
  findUnapprovedDeletion,
  unapprovedManifestsOf,
} from '../../core/unapproved-deletions.ts'
import type { PlanningDeps } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { ownFactsIn } from '../../fleet/state/own-facts.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { findPlan } from '../../store/plans.ts'

/** Returns the plan of the cluster's spec run if that hasn't finished, because any later run continues it. */
export const readUnfinishedPlans = async (
  { db, state }: Pick<PlanningDeps, 'db' | 'state'>,
  cluster: string,
): Promise<readonly Plan[]> => {
  const run = state.specRuns.get(cluster)
  const plan = run === undefined || run.state.kind === 'done' ? null : await findPlan(db, run.planId)
  return plan === null ? [] : [plan]
}

const reviewOf = (state: FleetState, plan: Plan, approved: readonly Plan[]): DeletionReview => ({
  plan,
  stored: state.clusters.get(plan.cluster) ?? plan,
  approved,
  factsOf: ownFactsIn(state),
  nameOf: (id) => hostNameOf(state, id),
})

/** Returns why a plan deletes more than the `approved` plans have named, or null. */
export const checkDeletions = (state: FleetState, plan: Plan, approved: readonly Plan[]): string | null =>
  findUnapprovedDeletion(reviewOf(state, plan, approved))

/** Plans again without the add-ons that the plan may not change, so that it can still do its own job. */
export const spareAddons = async (
  context: PlanningDeps,
  planned: StoredPlan,
  approved: readonly Plan[],
): Promise<StoredPlan> => {
  const { state } = context
  const { plan, row } = planned
  const cluster = state.clusters.get(plan.cluster)
  const spared = unapprovedManifestsOf(reviewOf(state, plan, approved))
  if (cluster === undefined || spared.length === 0 || plan.adminOnly !== undefined) return planned
  const keptManifests = [...(plan.resolved.keptManifests ?? []), ...spared]
  const replanned = await createRequestPlan(context, {
    cluster: { ...cluster, spec: plan.spec, resolved: { ...plan.resolved, keptManifests } },
    requests: openRequests(state, plan.cluster).filter(({ id }) => plan.requests.includes(id)),
    by: row.created_by,
    hosts: 'all',
    findings: plan.findings.filter(({ said }) => said.code !== 'finding.addon-unrecorded.deleted'),
  })
  // If the cluster has changed in between, the first plan's choices are out of date.
  return replanned.row.base === row.base ? replanned : planned
}
