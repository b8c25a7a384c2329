import { createMessage, firewallOf, type PlannerInput, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isFirewallConfirmed } from './firewall-state.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { type HostDecision, decideForEachMember } from '../actions/rule-results.ts'

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const { id, name: host, own } = member
  const isReplacing = firewallOf(input.spec)?.existing === 'replace'
  const frontEnd = isReplacing ? own.firewall.frontEnd : own.firewall.replaced
  if (frontEnd === undefined || !isFirewallConfirmed(input, member)) return null
  const why = isReplacing
    ? createMessage('why.firewall.replace', { host })
    : createMessage('why.firewall.merge')
  return makeAction(['firewall.replace', id], { frontEnd, turn: isReplacing ? 'off' : 'on' }, why)
}

/**
 * With `existing: replace`, turns ufw or firewalld off once Drover's rules are confirmed. Otherwise turns it
 * back on.
 */
export const replaceFirewallFrontEnd: Rule = {
  independent: true,
  decide: (input) =>
    firewallOf(input.spec) === undefined
      ? { kind: 'done' }
      : decideForEachMember(input, remainingMembersOf(input), (member) => decideHost(input, member)),
}
