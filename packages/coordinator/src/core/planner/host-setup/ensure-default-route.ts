import { createMessage, type PlannerInput, type Rule } from '@drover/protocol'
import { cidrsIn, familyOf } from '@drover/protocol/spec'
import { makeAction } from '../actions/action.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'
import { hasDefaultRoute, hasDesiredBinary } from '../desired-state/host-status.ts'

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const node = input.resolved.node[member.id]
  if (node === undefined || !hasDesiredBinary(input, member) || hasDefaultRoute(input, member)) return null
  const services = cidrsIn(input.spec.network.services).find((cidr) => familyOf(cidr) === 4) ?? ''
  const params = { services, iface: node.iface }
  if (input.resolved.standalone === true) {
    const why = createMessage('why.route.standalone', { host: member.name })
    return makeAction(['route.keep', member.id], { ...params, always: true }, why)
  }
  const why = createMessage('why.route', { host: member.name, services })
  return makeAction(['route.keep', member.id], params, why)
}

/**
 * Ensures that every member has an IPv4 default route before k3s starts, adding and maintaining one if
 * needed. It runs after the binary install, because cluster deletion recognizes the hosts to clean up by that
 * binary.
 */
export const ensureDefaultRoute: Rule = perMemberRule(remainingMembersOf, decideHost)
