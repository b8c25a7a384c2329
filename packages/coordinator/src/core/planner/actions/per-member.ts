import type { Action, PlannerInput, RuleResult, Wait } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { ruleResult } from './rule-result.ts'
import { waitIfUnreachable } from '../waits/wait.ts'

/** A rule's decision for one host: an action, a wait or nothing. */
export type HostDecision = { readonly action: Action } | { readonly wait: Wait } | null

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
