import type { PlannerInput, Rule } from '@drover/protocol'
import { needsRestart } from '../actions/start-action.ts'
import { isApiUp, preferredServerOf } from '../cluster-state/servers.ts'
import { type Member, firstServerOf, remainingMembersOf } from '../cluster-state/members.ts'
import { isUpAndCurrent } from './await-upgraded.ts'
import { uncordonAction } from './drain.ts'
import { drainOrderOf, hasStartOrder } from '../cluster-state/orders-in-flight.ts'
import { waitForApi } from '../waits/wait.ts'
import { ruleResult } from '../actions/rule-results.ts'

/** True for a host that Drover drained, once it is upgraded or no plan is being executed any more. */
const shouldUncordon = (input: PlannerInput, member: Member): boolean => {
  if (member.external.drained !== true || drainOrderOf(input, member.id) !== undefined) return false
  if (input.isIdle === true) return true
  return !hasStartOrder(input, member.id) && !needsRestart(input, member) && isUpAndCurrent(member)
}

/**
 * Uncordons the hosts that Drover drained for an upgrade, once k3s is up or the run has ended for any reason.
 * Nodes that a user cordoned stay cordoned.
 */
export const uncordonUpgraded: Rule = {
  independent: true,
  decide: (input) => {
    const firstServer = firstServerOf(input)
    const due = remainingMembersOf(input).filter((member) => shouldUncordon(input, member))
    if (due.length === 0 || firstServer === undefined) return { kind: 'done' }
    const actions = isApiUp(input) ? due.flatMap((member) => uncordonAction(input, member) ?? []) : []
    return ruleResult(actions, actions.length > 0 ? [] : [waitForApi(preferredServerOf(input, firstServer))])
  },
}
