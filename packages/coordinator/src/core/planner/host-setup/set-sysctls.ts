import { createMessage, differingSysctls, type PlannerInput, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'
import { desiredSysctls, hasDesiredBinary, hasSysctls } from '../desired-state/host-status.ts'

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  if (!hasDesiredBinary(input, member) || hasSysctls(input, member)) return null
  const values = desiredSysctls(input, member)
  const { now } = member.own.sysctls
  const host = member.name
  const have = differingSysctls(values, now).map((name) => `${name} = ${String(now[name] ?? 'unknown')}`)
  const why =
    have.length === 0
      ? createMessage('why.sysctls-kept', { host })
      : createMessage('why.sysctls', { host, have: have.join(', ') })
  return makeAction(['sysctl.set', member.id], { values }, why)
}

/**
 * Sets and persists the sysctls on every member whose kubelet checks them. It starts nothing, and runs after
 * the binary install so that a host that can't get k3s stays unchanged.
 */
export const setSysctls: Rule = perMemberRule(remainingMembersOf, decideHost)
