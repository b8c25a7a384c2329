import type { Plan, PlannerInput, Run } from '@drover/protocol'
import { isDisruptive } from '../../core/planner/actions/action.ts'
import { membersOf } from '../../core/planner/cluster-state/members.ts'
import { waitForFreshFacts } from '../../core/planner/waits/wait.ts'
import { chooseWatches } from '../../core/reconciler/choose-watches.ts'
import { decideRound, type RoundDecision } from '../../core/reconciler/decide-round.ts'
import type { Context } from '../../fleet/context.ts'
import { memberIdsIn, serverIdsIn } from '../../fleet/state/queries.ts'
import { requestEtcdFacts, updateWatches } from '../../hosts/queries/observe-hosts.ts'

type Deps = Pick<Context, 'state' | 'log' | 'now' | 'hub'>

/** Whether a plan adds, removes or restarts etcd members. */
const changesEtcdMembers = (plan: Plan | null): boolean =>
  plan?.phases.some(({ lines }) => lines.some(({ action }) => action.class === 'membership')) === true

/**
 * Decides a round. If the plan changes etcd's members and the round has a disruptive step, the round is
 * decided again using reports from the last few seconds. Returns null while servers still have time to send
 * those reports.
 */
export const decideOnFreshFacts = (
  context: Deps,
  input: PlannerInput,
  { run, plan }: { readonly run: Run | null; readonly plan: Plan | null },
): { readonly input: PlannerInput; readonly decision: RoundDecision } | null => {
  const decision = decideRound(input, run, plan)
  if (!changesEtcdMembers(plan) || !decision.round.actions.some((action) => isDisruptive(action.class)))
    return { input, decision }
  const awaited = requestEtcdFacts(context, serverIdsIn(input.resolved.roles))
  if (awaited.length === 0) {
    const paced: PlannerInput = { ...input, isPaced: true }
    return { input: paced, decision: decideRound(paced, run, plan) }
  }
  // If this is the first round since the coordinator's start, the status would show nothing.
  const { plans } = context.state
  const waits = membersOf(input).flatMap((one) =>
    awaited.includes(one.id) ? waitForFreshFacts(one, input.now) : [],
  )
  if (!plans.has(input.spec.cluster)) plans.set(input.spec.cluster, { actions: [], waits, findings: [] })
  return null
}

/**
 * Tells the hosts to watch the facts that a run is waiting for. Without a run, the hosts' regular full
 * reports are frequent enough.
 */
export const watchAwaitedFacts = (
  context: Deps,
  input: PlannerInput,
  { round, waiting }: RoundDecision,
): void =>
  updateWatches(
    context,
    memberIdsIn(input.resolved.roles),
    chooseWatches({ ...input, waiting }, input.isIdle === true ? [] : round.waits),
  )
