import { type PlanInput, type Rule, say, sysctlsUnlike } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'
import { hasBinary, hasSysctls, wantedSysctls } from '../actions/prepared.ts'

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  if (!hasBinary(input, member) || hasSysctls(input, member)) return null
  const values = wantedSysctls(input, member)
  const { now } = member.own.sysctls
  const host = member.name
  const have = sysctlsUnlike(values, now).map((name) => `${name} = ${String(now[name] ?? 'unknown')}`)
  const why =
    have.length === 0
      ? say('why.sysctls-kept', { host })
      : say('why.sysctls', { host, have: have.join(', ') })
  return { action: makeAction(['sysctl.set', member.id], { values }, why) }
}

/**
 * Sets and persists the sysctls on every member whose kubelet checks them. It starts nothing, and runs after
 * the binary install so that a host that can't get k3s stays unchanged.
 */
export const setSysctls: Rule = {
  independent: true,
  decide: (input) => perMember(input, stayersOf(input), (member) => decideHost(input, member)),
}
