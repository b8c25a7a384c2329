import { createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import { hasLostData } from '../cluster-state/host-state.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { quorumMembersOf, votesOf } from '../cluster-state/servers.ts'
import { finding } from '../finding.ts'
import { formatHostNames, idsOf, nodeNameOf } from '../cluster-state/names.ts'
import { isNodePasswordUnknown } from '../cluster-state/restart-reason.ts'

/**
 * Returns the wiped servers if too few others have the data to form a quorum, so that only a restore helps.
 * Empty otherwise.
 */
export const serversWipedBeyondRepair = (input: PlannerInput): readonly Member[] => {
  const wiped = membersOf(input, 'server').filter((server) => hasLostData(input, server))
  if (wiped.length === 0) return []
  const intact = quorumMembersOf(input).filter((server) => !wiped.includes(server))
  return intact.length < votesOf(input).quorum ? wiped : []
}

export const checkLostData = (input: PlannerInput): readonly Finding[] => {
  const wiped = serversWipedBeyondRepair(input)
  if (wiped.length === 0) return []
  const args = { cluster: input.spec.cluster, hosts: formatHostNames(wiped) }
  return [finding('fatal', createMessage('finding.data-lost', args), idsOf(wiped))]
}

/** Reports a rejected node password that Drover can't restore. */
export const checkNodePassword = (input: PlannerInput, member: Member): readonly Finding[] =>
  isNodePasswordUnknown(member)
    ? [
        finding('asks', createMessage('finding.node-password', { host: nodeNameOf(input, member.id) }), [
          member.id,
        ]),
      ]
    : []
