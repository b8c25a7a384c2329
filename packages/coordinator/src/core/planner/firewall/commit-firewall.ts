import { createMessage, type PlannerInput, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { desiredFirewallOf, isFirewallOnTrial } from './firewall-state.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'
import { failedProbeWait, waitFirewallProbe } from './trial.ts'

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const wanted = desiredFirewallOf(input, member)
  if (wanted === null || !isFirewallOnTrial(input, member)) return null
  if (member.doubt !== undefined) return failedProbeWait(member, member.doubt)
  if (member.external.witnessed !== wanted.rules) return waitFirewallProbe(input, member, wanted)
  return makeAction(
    ['firewall.commit', member.id],
    { rules: wanted.rules },
    createMessage('why.firewall.commit', { host: member.name }),
  )
}

/** Makes a host's new firewall rules permanent once another machine has connected through them. */
export const commitFirewall: Rule = perMemberRule(membersOf, decideHost)
