import type { Plan, PlannerInput, Run } from '@drover/protocol'
import { isDisruptive } from '../../core/planner/actions/action.ts'
import { membersOf } from '../../core/planner/cluster-state/members.ts'
import { waitForFreshFacts } from '../../core/planner/waits/wait.ts'
import { chooseWatches } from '../../core/reconciler/choose-watches.ts'
import { decideRound, type RoundDecision } from '../../core/reconciler/decide-round.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { memberIdsIn, serverIdsIn } from '../../fleet/state/queries.ts'
import { requestEtcdFacts, updateWatches } from '../../hosts/queries/observe-hosts.ts'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import type { InspectDeps } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'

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
 * A deletion may have waited for a host for hours, and a claim may have been created meanwhile. If a host has
 * connected since the claims were read, this reads them again, and returns true. The reading wakes the loop.
 */
export const awaitsFreshClaims = (context: InspectDeps & ChangeDeps, cluster: ClusterRow): boolean => {
  const { state } = context
  const connections = memberIdsIn(cluster.resolved.roles).map((id) => state.live.get(id)?.onlineAt ?? 0)
  const since = Math.min(Math.max(...connections), context.now())
  if ((volumesOf(state, cluster).read?.at ?? -Infinity) >= since) return false
  void readClaims(context, cluster, since).then(() => context.wake(cluster.name))
  return true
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
