import { createMessage, firewallOf, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { decideForEachMember, type HostDecision } from '../actions/rule-results.ts'
import { isFirewallUnreadable, waitFirewallReadable } from './firewall-state.ts'
import { hasDroverFirewall } from '../cluster-state/host-state.ts'

type RemovalReason = 'why.firewall.remove' | 'why.firewall.gone'

/** Removes Drover's firewall rules and their persistence from a host, or waits until the host can read them. */
export const decideFirewallRemoval = (member: Member, why: RemovalReason): HostDecision =>
  isFirewallUnreadable(member)
    ? waitFirewallReadable(member)
    : makeAction(['firewall.remove', member.id], {}, createMessage(why, { host: member.name }))

/** Removes Drover's firewall when the spec has none. Rules made by others aren't touched. */
export const removeFirewall: Rule = {
  independent: true,
  decide: (input) =>
    firewallOf(input.spec) === undefined
      ? decideForEachMember(input, membersOf(input).filter(hasDroverFirewall), (member) =>
          decideFirewallRemoval(member, 'why.firewall.remove'),
        )
      : { kind: 'done' },
}
