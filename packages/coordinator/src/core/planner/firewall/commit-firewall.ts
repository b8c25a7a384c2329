import { type PlannerInput, type Rule, createMessage } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isFirewallOnTrial, desiredFirewallOf } from './firewall-state.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { type HostDecision, decideForEachMember } from '../actions/per-member.ts'
import { failedProbeWait, waitFirewallProbe } from './wait-probe.ts'

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const wanted = desiredFirewallOf(input, member)
  if (wanted === null || !isFirewallOnTrial(input, member)) return null
  if (member.doubt !== undefined) return { wait: failedProbeWait(member, member.doubt) }
  if (member.external.witnessed !== wanted.rules) return { wait: waitFirewallProbe(input, member, wanted) }
  return {
    action: makeAction(
      ['firewall.commit', member.id],
      { rules: wanted.rules },
      createMessage('why.firewall.commit', { host: member.name }),
    ),
  }
}

/** Makes a host's new firewall rules permanent once another machine has connected through them. */
export const commitFirewall: Rule = {
  independent: true,
  decide: (input) => decideForEachMember(input, membersOf(input), (member) => decideHost(input, member)),
}
