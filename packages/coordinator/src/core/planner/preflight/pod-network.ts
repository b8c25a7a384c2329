import { type Finding, type HostId, parseCidr, type PlannerInput, createMessage } from '@drover/protocol'
import { cidrsIn, nodePrefixOf } from '@drover/protocol/spec'
import { finding } from '../finding.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'

const checkPodCidrSize = (input: PlannerInput, cidr: string, hosts: number): readonly Finding[] => {
  const pods = parseCidr(cidr)
  if (pods === null) return []
  const room = 2 ** Math.max(0, Math.min(30, nodePrefixOf(input.spec, pods.family) - pods.prefix))
  return room >= hosts
    ? []
    : [
        finding(
          'fatal',
          createMessage('finding.cidr-small', {
            field: 'network.pods',
            cidr,
            room,
            hosts,
          }),
        ),
      ]
}

const checkDuplicateAddresses = (input: PlannerInput, members: readonly Member[]): readonly Finding[] => {
  const holder = new Map<string, Member>()
  const findings: Finding[] = []
  for (const member of members) {
    const ip = input.resolved.node[member.id]?.ip ?? ''
    if (ip === '') continue
    const other = holder.get(ip)
    const on: HostId[] = [member.id]
    if (other === undefined) holder.set(ip, member)
    else
      findings.push(
        finding(
          'fatal',
          createMessage('finding.same-address', { host: member.name, other: other.name, ip }),
          on,
        ),
      )
  }
  return findings
}

/**
 * Checks that the pod CIDR is large enough for all hosts, and that no two hosts have the same address. A lost
 * host is removed before its successor starts.
 */
export const checkNodeNetwork = (input: PlannerInput): readonly Finding[] => {
  const members = membersOf(input)
  return [
    ...cidrsIn(input.spec.network.pods).flatMap((cidr) => checkPodCidrSize(input, cidr, members.length)),
    ...checkDuplicateAddresses(
      input,
      members.filter(({ id }) => input.resolved.lost?.[id] === undefined),
    ),
  ]
}
