import type { Action, PlannerInput, Rule, RuleResult, Wait } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { waitIfUnreachable } from '../waits/wait.ts'

/** Builds a rule's result: `act` if there are actions, otherwise `wait` if there are waits, otherwise `done`. */
export const ruleResult = (actions: readonly Action[], waits: readonly Wait[]): RuleResult => {
  if (actions.length > 0) return { kind: 'act', actions, waits }
  return waits.length > 0 ? { kind: 'wait', waits } : { kind: 'done' }
}

export const actionsIn = (result: RuleResult): readonly Action[] =>
  result.kind === 'act' ? result.actions : []

export const waitsIn = (result: RuleResult): readonly Wait[] => (result.kind === 'done' ? [] : result.waits)

export const mergeResults = (results: readonly RuleResult[]): RuleResult =>
  ruleResult(results.flatMap(actionsIn), results.flatMap(waitsIn))

/** Adds waits after those that a result has. */
export const withWaits = (result: RuleResult, waits: readonly Wait[]): RuleResult =>
  ruleResult(actionsIn(result), [...waitsIn(result), ...waits])

/** A rule's decision for one host: an action, a wait or nothing. */
export type HostDecision = Action | Wait | null

export const isAction = (decision: Action | Wait): decision is Action => 'params' in decision

export const collectDecisions = (decisions: readonly HostDecision[]): RuleResult => {
  const made = decisions.filter((decision) => decision !== null)
  const waits = made.filter((decision): decision is Wait => !isAction(decision))
  return ruleResult(made.filter(isAction), waits)
}

/**
 * Collects the decisions of `decideHost` for all members. An unreachable host that needs something gets a
 * wait instead.
 */
export const decideForEachMember = (
  input: PlannerInput,
  members: readonly Member[],
  decideHost: (member: Member) => HostDecision,
): RuleResult =>
  collectDecisions(
    members.map((member) => {
      const decision = decideHost(member)
      return decision === null ? null : (waitIfUnreachable(input, member) ?? decision)
    }),
  )

/** Like `decideForEachMember`, for one member. */
export const decideForMember = (input: PlannerInput, member: Member, decision: HostDecision): RuleResult =>
  decideForEachMember(input, [member], () => decision)

/** Builds an independent rule that decides separately for each member that `select` returns. */
export const perMemberRule = (
  select: (input: PlannerInput) => readonly Member[],
  decideHost: (input: PlannerInput, member: Member) => HostDecision,
): Rule => ({
  independent: true,
  decide: (input) => decideForEachMember(input, select(input), (member) => decideHost(input, member)),
})
