import { createMessage, type PlannerInput, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { desiredFirewallOf, hasCurrentFirewallMembers, isFirewallConfirmed } from './firewall-state.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { isBystander } from '../cluster-state/record.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const wanted = desiredFirewallOf(input, member)
  const { active, staged } = member.own.firewall
  const keepsRules = isFirewallConfirmed(input, member) || (isBystander(input, member.id) && staged === null)
  if (wanted === null || active === null || !keepsRules || hasCurrentFirewallMembers(input, member))
    return null
  return makeAction(
    ['firewall.members', member.id],
    { rules: active.rules, members: wanted.ref },
    createMessage('why.firewall.members', { host: member.name }),
  )
}

/** Updates the member addresses in firewalls whose rules stay as they are. */
export const updateFirewallMembers: Rule = perMemberRule(membersOf, decideHost)
