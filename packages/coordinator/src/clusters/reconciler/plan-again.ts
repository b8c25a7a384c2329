// A run's plan is out of date once another run has gone first.
import { createMessage, type HostId, type Plan } from '@drover/protocol'
import { reviewNewPlan } from '../../core/review-new-plan.ts'
import { appliesSpec } from '../../core/run/purpose.ts'
import { isRunActive, transitionRun } from '../../core/run/run.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, PlanningDeps } from '../../fleet/context.ts'
import { clearFirewallTrials } from '../../fleet/state/firewall-trial.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { ownFactsIn } from '../../fleet/state/own-facts.ts'
import { memberIdsIn, openRequests, openRunOf, recoveryRunOf } from '../../fleet/state/queries.ts'
import { isUnreachable } from '../../hosts/sessions/reconnecting.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readPlan } from '../../store/plans.ts'
import { type RequestRow, withdrawRequest } from '../../store/requests.ts'
import type { RunRow } from '../../store/runs.ts'
import { createRequestPlan } from '../plans/create-plan.ts'
import { approvedEffectsOf } from '../../core/effects/derive-effects.ts'
import { buildPlannerInput } from '../planner-input.ts'

/** The run would otherwise serve a recovery that a person has cancelled. */
const withdrawCancelledRecovery = (state: FleetState, { cluster, kind }: RunRow): readonly RequestRow[] =>
  appliesSpec(kind) && recoveryRunOf(state, cluster)?.state.kind === 'cancelled'
    ? openRequests(state, cluster)
        .filter((request) => request.kind === 'recover')
        .map((request) => withdrawRequest(request, 'its run was cancelled'))
    : []

/** As after the coordinator's start. A plan would take such a host for offline. */
const isReturning = ({ state, now }: PlanningDeps, id: HostId): boolean =>
  state.live.get(id)?.online === false && !isUnreachable(state, id, now())

const findObjection = (
  context: PlanningDeps,
  { run, cluster }: { readonly run: RunRow; readonly cluster: ClusterRow },
  plans: { readonly plan: Plan; readonly approved: readonly Plan[] },
): string | null => {
  const { state } = context
  const requests = openRequests(state, cluster.name).filter(({ id }) => plans.plan.requests.includes(id))
  const input = buildPlannerInput(context, cluster.name, { ...cluster, requests })
  return reviewNewPlan(
    { ...plans, stored: cluster, factsOf: ownFactsIn(state), nameOf: (id) => hostNameOf(state, id) },
    plans.approved.flatMap((plan) => approvedEffectsOf(plan, input)),
    // Every step of any other run follows from its request.
    appliesSpec(run.kind) ? (run.changedHosts ?? []) : memberIdsIn(cluster.resolved.roles),
  )
}

/** Gives the run in front a current plan, or stops it if its approval doesn't cover that. */
export const planAgain = async (context: CommitDeps & PlanningDeps, name: string): Promise<void> => {
  const { db, state } = context
  const run = openRunOf(state, name)
  const cluster = state.clusters.get(name)
  if (run?.changedHosts === undefined || !isRunActive(run) || cluster === undefined) return
  if (memberIdsIn(cluster.resolved.roles).some((id) => isReturning(context, id))) return
  const { planId, approvedPlanId = planId } = run
  const first = await readPlan(db, approvedPlanId)
  const requests = openRequests(state, name).filter(({ id }) => first.requests.includes(id))
  const { row, plan } = await createRequestPlan(context, {
    cluster,
    requests,
    by: run.approvedBy,
    isDryRun: true,
    ...(run.kind === 'upkeep' && { isUpkeep: true }),
  })
  const why = findObjection(
    context,
    { run, cluster },
    { plan, approved: [first, await readPlan(db, planId)] },
  )
  const event = { at: context.now(), cluster: name, run: run.id }
  if (why !== null) {
    const said = createMessage('run.asks.new-plan', { why })
    // A later upkeep may remove the error.
    const runs = [{ ...run, ...transitionRun(run, { kind: 'asks', said, cause: 'wait' }) }]
    return commit(context, { runs, events: [{ ...event, said }] })
  }
  await commit(context, {
    runs: [{ ...run, planId: row.id, approvedPlanId, changedHosts: undefined }],
    clusters: [{ ...cluster, resolved: plan.resolved }],
    requests: withdrawCancelledRecovery(state, run),
    waits: [{ cluster: name, since: new Map() }],
    events: [{ ...event, said: createMessage('run.planned-again', { forecast: row.id }) }],
  })
  clearFirewallTrials(state.trials, name)
}
