import { type PlanInput, type Rule, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isConfirmed } from '../firewall/state.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  const { id, name: host, own } = member
  const isReplacing = input.spec.firewall?.existing === 'replace'
  const frontEnd = isReplacing ? own.firewall.frontEnd : own.firewall.replaced
  if (frontEnd === undefined || !isConfirmed(input, member)) return null
  const why = isReplacing ? say('why.firewall.replace', { host }) : say('why.firewall.merge')
  return { action: makeAction(['firewall.replace', id], { frontEnd, turn: isReplacing ? 'off' : 'on' }, why) }
}

/**
 * With `existing: replace`, turns ufw or firewalld off once Drover's rules are confirmed. Otherwise turns it
 * back on.
 */
export const replaceFrontEnd: Rule = {
  independent: true,
  decide: (input) =>
    input.spec.firewall === undefined
      ? { kind: 'done' }
      : perMember(input, stayersOf(input), (member) => decideHost(input, member)),
}
