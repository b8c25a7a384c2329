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
export type HostDecision = { readonly action: Action } | { readonly wait: Wait } | null

export const collectDecisions = (decisions: readonly HostDecision[]): RuleResult =>
  ruleResult(
    decisions.flatMap((decision) => (decision !== null && 'action' in decision ? [decision.action] : [])),
    decisions.flatMap((decision) => (decision !== null && 'wait' in decision ? [decision.wait] : [])),
  )

/**
 * Collects the decisions of `decideHost` for all members. An unreachable host that needs something gets a
 * wait instead.
 */
export const decideForEachMember = (
  input: PlannerInput,
  members: readonly Member[],
  decideHost: (member: Member) => HostDecision,
): RuleResult => {
  const actions: Action[] = []
  const waits: Wait[] = []
  for (const member of members) {
    const decision = decideHost(member)
    if (decision === null) continue
    const reachWait = waitIfUnreachable(input, member)
    if (reachWait !== null) waits.push(reachWait)
    else if ('action' in decision) actions.push(decision.action)
    else waits.push(decision.wait)
  }
  return ruleResult(actions, waits)
}

/** Builds an independent rule that decides separately for each member that `select` returns. */
export const perMemberRule = (
  select: (input: PlannerInput) => readonly Member[],
  decideHost: (input: PlannerInput, member: Member) => HostDecision,
): Rule => ({
  independent: true,
  decide: (input) => decideForEachMember(input, select(input), (member) => decideHost(input, member)),
})
