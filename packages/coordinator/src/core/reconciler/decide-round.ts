import type { Action, Plan, PlannerInput, ResolvedConfig, Round, Run, Wait } from '@drover/protocol'
import {
  type ApprovalContext,
  checkApprovals,
  isBelowPlannedTolerance,
  plannedToleranceBefore,
  type RunContext,
} from './check-approval.ts'
import { planRound } from '../planner/plan-round.ts'
import { faultToleranceOf, nonVotersOf, quorumMembersOf } from '../planner/cluster-state/servers.ts'
import { withoutOrdersOfOldMembers } from '../planner/cluster-state/old-members.ts'
import { withLostHosts } from '../planner/membership/replace-host-lost-hosts.ts'
import { isWindowWait, waitedForWindow } from '../planner/upgrade/maintenance-window.ts'
import { isWaitRenewed, expiredWaits } from '../planner/waits/timers.ts'
import { withFindingWaits, WAIT_LIMITS_MS, waitEtcdVote } from '../planner/waits/wait.ts'
import { isRunActive, transitionRun } from '../run/run.ts'
import { appliesSpec, type RunKind, runKindOf } from '../run/purpose.ts'
import { nextRunEvent } from './next-event.ts'
import { resolvedAfterConfirmedRemovals, resolvedAfterRemovals } from './record-removals.ts'
import { recoveryRequestOf } from '../planner/requests.ts'
import { hasPendingClaims, isRecoveryDone } from '../planner/restore/recover-volumes.ts'
import { withoutRemovedHosts } from '../planner/cluster-state/without-removed-hosts.ts'
import { isOfflinePastGrace } from '../planner/cluster-state/membership.ts'
import { findUnapprovedRoundEffects } from './check-effects.ts'

/** The result of a finished run: the requests it served, and the resolved config without the hosts that left. */
export type RunCompletion = {
  /** The IDs of the served requests. */
  readonly served: readonly string[]
  /** The cluster's resolved config from now on, or null if the cluster was deleted. */
  readonly resolved: ResolvedConfig | null
}

/** The result of one reconciler round for one cluster. */
export type RoundDecision = {
  readonly round: Round
  /** When each wait started, by wait key. */
  readonly waiting: PlannerInput['waiting']
  /** The actions to sign and send to hosts now. */
  readonly send: readonly Action[]
  /** The run's state after those actions are sent. */
  readonly run: Run | null
  /** Set in the reconciler pass that completes the run, and in one that forgets hosts before that. */
  readonly end: RunCompletion | null
}

/**
 * While the run waits for a maintenance window, the timers of all other waits restart, so none times out
 * before the window opens.
 */
const waitStartTimes = (input: PlannerInput, waits: readonly Wait[]): PlannerInput['waiting'] =>
  Object.fromEntries(
    waits.map((wait) => {
      const { waiting, now } = input
      const restarts = (waitedForWindow(waiting) && !isWindowWait(wait)) || isWaitRenewed(input, wait)
      return [wait.key, restarts ? now : (waiting[wait.key] ?? now)]
    }),
  )

const forgetRemovedMembers = (input: PlannerInput): RunCompletion | null => {
  const resolved = resolvedAfterConfirmedRemovals(input)
  return resolved === null ? null : { served: [], resolved }
}

/**
 * Decides a reconciler pass when no approved plan is executing. It sends only reads and snapshots that a user
 * requested, and cleanup of permanently lost hosts.
 */
const decideWithoutRun = (rawInput: PlannerInput, run: Run | null): RoundDecision => {
  const input = withLostHosts(rawInput)
  const round = planRound(input)
  const noApproval: ApprovalContext = {
    run: null,
    plan: null,
    tolerates: 0,
    tried: input.tried ?? {},
  }
  const verdicts = checkApprovals(round.actions, noApproval)
  const send = verdicts.flatMap(({ action, verdict }) => (verdict === 'yes' ? [action] : []))
  return {
    round,
    waiting: waitStartTimes(input, round.waits),
    send,
    run,
    end: forgetRemovedMembers(rawInput),
  }
}

/** Drops the choices that were approved with a finished run. Those of other goals stay. */
const withoutChoicesOf = (resolved: ResolvedConfig, kind: RunKind): ResolvedConfig => {
  const { upkeep, ...afterUpkeep } = resolved
  const { forced, ...afterMaintenance } = resolved
  const { evacuation, discardedClaims, upkeep: _upkeep, ...afterSpec } = afterMaintenance
  if ((upkeep ?? forced ?? evacuation ?? discardedClaims) === undefined) return resolved
  if (kind === 'upkeep') return afterUpkeep
  return appliesSpec(kind) ? afterSpec : afterMaintenance
}

const completionOf = (input: PlannerInput, plan: Plan): RunCompletion => {
  const served = input.requests.filter(({ id }) => plan.requests.includes(id))
  const isDeleted = served.some(({ kind }) => kind === 'delete-cluster')
  return {
    served: served.map(({ id }) => id),
    resolved: isDeleted ? null : withoutChoicesOf(resolvedAfterRemovals(input), runKindOf(plan, served)),
  }
}

/** A recovery can be done before its run. */
const completionOfRound = (rawInput: PlannerInput, round: Round, done: Plan | null): RunCompletion | null => {
  const end = done === null ? forgetRemovedMembers(rawInput) : completionOf(rawInput, done)
  const request = recoveryRequestOf(rawInput)
  if (request === undefined || hasPendingClaims(request.params)) return end
  if (done === null && !isRecoveryDone(withoutRemovedHosts(withLostHosts(rawInput)), request, round))
    return end
  return { resolved: rawInput.resolved, ...end, served: [...(end?.served ?? []), request.id] }
}

/**
 * Returns the waits of a run that holds an action back for lack of fault tolerance, because an election or a
 * reboot takes votes away only briefly. Returns none once the operator has to decide.
 */
const awaitMissingVotes = (
  input: PlannerInput,
  context: RunContext,
  held: readonly Action[],
): readonly Wait[] => {
  const lacksTolerance = held.some((action) =>
    isBelowPlannedTolerance(context, action, plannedToleranceBefore(action, context) ?? 0),
  )
  if (!lacksTolerance) return []
  const missing = quorumMembersOf(input).filter(({ membership }) => membership !== 'voter')
  if (missing.some((server) => isOfflinePastGrace(input, server))) return []
  const waits = missing.map((server) => ({
    ...waitEtcdVote(server),
    key: `tolerance@${server.id}`,
    limit: WAIT_LIMITS_MS.tolerance,
  }))
  return expiredWaits(waits, input.waiting, input.now).length > 0 ? [] : waits
}

/**
 * Decides one reconciler pass: plans from the current state, picks the approved actions to send, and updates
 * the run's state. It is pure, so the coordinator, plan previews, scenario tests and the simulator all share
 * it.
 */
export const decideRound = (rawInput: PlannerInput, run: Run | null, plan: Plan | null): RoundDecision => {
  if (run === null || plan === null || !isRunActive(run)) return decideWithoutRun(rawInput, run)
  const input = withoutOrdersOfOldMembers(withLostHosts(rawInput))
  const planned = withFindingWaits(planRound({ ...input, runActions: Object.keys(run.attempts) }))
  const { tolerates } = faultToleranceOf(input)
  const voteless = nonVotersOf(input)
  const approval = { run, plan, tolerates, voteless, tried: input.tried ?? {} }
  const verdicts = checkApprovals(planned.actions, approval)
  const isForbidden = planned.findings.some(({ level }) => level === 'fatal')
  const allowed = verdicts.flatMap(({ action, verdict }) => (verdict === 'ask' ? [] : [action]))
  const unapproved = isForbidden ? [] : findUnapprovedRoundEffects(input, plan, allowed)
  const send = isForbidden || unapproved.length > 0 ? [] : allowed
  const needApproval = verdicts.flatMap(({ action, verdict }) => (verdict === 'ask' ? [action] : []))
  const voteWaits = awaitMissingVotes(input, approval, needApproval)
  const round = { ...planned, waits: [...planned.waits, ...voteWaits] }
  const waiting = waitStartTimes(input, round.waits)
  const asks = voteWaits.length === 0 ? needApproval : []
  const sent = transitionRun(run, { kind: 'sent', keys: send.map(({ key }) => key) })
  const event = nextRunEvent(
    { ...input, waiting },
    { run: sent, plan, round, tolerates, voteless, sent: send.length, asks, unapproved },
  )
  const next = transitionRun(sent, event)
  return {
    round,
    waiting,
    send,
    run: next,
    end: completionOfRound(rawInput, round, next.state.kind === 'done' ? plan : null),
  }
}
