import { createMessage, type PlannerInput, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { desiredFirewallOf, hasCurrentFirewallMembers, isFirewallConfirmed } from './firewall-state.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const wanted = desiredFirewallOf(input, member)
  if (wanted === null || !isFirewallConfirmed(input, member) || hasCurrentFirewallMembers(input, member))
    return null
  return makeAction(
    ['firewall.members', member.id],
    { rules: wanted.rules, members: wanted.ref },
    createMessage('why.firewall.members', { host: member.name }),
  )
}

/** Updates the member addresses in firewalls whose rules are already current. */
export const updateFirewallMembers: Rule = perMemberRule(membersOf, decideHost)
