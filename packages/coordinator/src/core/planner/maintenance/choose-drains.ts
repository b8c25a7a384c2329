import {
  createMessage,
  type Finding,
  type HostId,
  type PlannerInput,
  type RequestParams,
} from '@drover/protocol'
import { isApiUp } from '../cluster-state/servers.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { takesPodsOf } from '../upgrade/takes-pods.ts'
import { isNodeWorking } from '../cluster-state/host-state.ts'
import { type Choice, chosenMembers, hostFinding, votersOf } from './request.ts'

type Hosts = readonly HostId[] | undefined

const hasNode = ({ external }: Member): boolean => external.node !== 'absent'

/**
 * Drains and uncordons both need the API. A host without a Node is an error if the user named it. If the
 * request is for the whole cluster, the host is skipped with a warning.
 */
const checkNodes = (input: PlannerInput, hosts: Hosts): readonly Finding[] => {
  if (!isApiUp(input))
    return [finding('fatal', createMessage('finding.maintenance.api-down', { cluster: input.spec.cluster }))]
  const level = hosts === undefined ? 'asks' : 'fatal'
  return chosenMembers(input, hosts)
    .filter((member) => !hasNode(member))
    .map((member) => hostFinding(input, [level, 'finding.maintenance.no-node'], member))
}

const checkDrains = (input: PlannerInput, targets: readonly Member[]): readonly Finding[] => [
  ...targets
    .filter((member) => !isNodeWorking(member))
    .map((member) => hostFinding(input, ['note', 'finding.drain.not-ready'], member)),
  ...(targets.every((target) =>
    membersOf(input).some(
      (other) =>
        other.external.node === 'ready' && !targets.includes(other) && takesPodsOf(input, target, other),
    ),
  )
    ? []
    : [finding('asks', createMessage('finding.drain.last-node', { cluster: input.spec.cluster }))]),
]

/** Decides which hosts a drain concerns. Without `hosts`, all members. */
export const chooseDrains = (input: PlannerInput, hosts: Hosts): Choice<RequestParams<'drain'>> => {
  const targets = chosenMembers(input, hosts).filter(hasNode)
  return {
    params: {
      hosts: targets.map((member) => ({ id: member.id, evicts: isNodeWorking(member) })),
      voters: votersOf(input),
    },
    findings: [...checkNodes(input, hosts), ...(isApiUp(input) ? checkDrains(input, targets) : [])],
  }
}

/** Decides which hosts to uncordon. Without `hosts`, all members that are cordoned. */
export const chooseUncordons = (input: PlannerInput, hosts: Hosts): Choice<RequestParams<'uncordon'>> => ({
  params: {
    hosts: chosenMembers(input, hosts).flatMap(({ id, external }) =>
      external.node === 'cordoned' ? [{ id }] : [],
    ),
  },
  findings: checkNodes(input, hosts),
})
