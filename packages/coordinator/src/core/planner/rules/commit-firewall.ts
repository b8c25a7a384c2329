import { type PlanInput, type Rule, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isOnTrial, wantedOf } from '../firewall/state.ts'
import { type Member, membersOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'
import { waitDoubt, waitWitness } from '../waits/wait-witness.ts'

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  const wanted = wantedOf(input, member)
  if (wanted === null || !isOnTrial(input, member)) return null
  if (member.doubt !== undefined) return { wait: waitDoubt(member, member.doubt) }
  if (member.heard.witnessed !== wanted.rules) return { wait: waitWitness(input, member, wanted) }
  return {
    action: makeAction(
      ['firewall.commit', member.id],
      { rules: wanted.rules },
      say('why.firewall.commit', { host: member.name }),
    ),
  }
}

/** Waits until a prober has reached the host through its trial rules, then makes them permanent. */
export const commitFirewall: Rule = {
  independent: true,
  decide: (input) => perMember(input, membersOf(input), (member) => decideHost(input, member)),
}
