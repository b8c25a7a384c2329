import { type PlanInput, type Rule, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isConfirmed, isUpToDate, wantedOf } from '../firewall/state.ts'
import { type Member, membersOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  const wanted = wantedOf(input, member)
  if (wanted === null || !isConfirmed(input, member) || isUpToDate(input, member)) return null
  return {
    action: makeAction(
      ['firewall.members', member.id],
      { rules: wanted.rules, members: wanted.ref },
      say('why.firewall.members', { host: member.name }),
    ),
  }
}

/** Updates the member addresses in firewalls whose rules are already current. */
export const updateFirewallMembers: Rule = {
  independent: true,
  decide: (input) => perMember(input, membersOf(input), (member) => decideHost(input, member)),
}
