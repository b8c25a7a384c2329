import {
  createMessage,
  type Finding,
  type HostId,
  type MessageCode,
  type PlannerInput,
  type RequestParams,
} from '@drover/protocol'
import { DEFAULT_REBOOT_TIMEOUT_MINUTES, type RebootOptions } from '@drover/protocol/maintenance'
import { isApiUp, quorumMembersOf, votesOf } from '../cluster-state/servers.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { takesPodsOf } from '../upgrade/takes-pods.ts'
import { hasPendingVersionChange, isNodeWorking } from '../cluster-state/host-state.ts'
import { type Choice, chosenMembers, hostFinding, votersOf } from './request.ts'
import { formatHostNames } from '../cluster-state/names.ts'

/** Which hosts to reboot, and how. Without `hosts`, all members. */
type RebootSelection = RebootOptions & {
  readonly hosts?: readonly HostId[] | undefined
  /** The members on which the coordinator runs. */
  readonly coordinatorHosts: readonly HostId[]
}

/**
 * True if another Node can take the member's pods. A Node that isn't Ready counts if its host is rebooted
 * first, because that reboot is expected to repair it.
 */
const hasOtherNode = (input: PlannerInput, member: Member, targets: readonly Member[]): boolean =>
  membersOf(input).some(
    (other) =>
      takesPodsOf(input, member, other) &&
      (other.external.node === 'ready' ||
        (other.external.node === 'notReady' && other.role === member.role && targets.includes(other))),
  )

/** Returns why a host's drain would be pointless, or null. */
const whyNotDrained = (
  input: PlannerInput,
  member: Member,
  targets: readonly Member[],
): MessageCode | null => {
  if (!isApiUp(input) || !isNodeWorking(member)) return 'finding.reboot.not-ready'
  return hasOtherNode(input, member, targets) ? null : 'finding.reboot.only-node'
}

/**
 * After a reboot, k3s starts with the binary and settings that are on disk. An upgrade's binary stays staged
 * until the host's turn, but one that was replaced by hand could even get an agent ahead of the servers.
 */
const checkStagedChanges = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { k3s, binary, drift } = member.own
  if (k3s?.state !== 'active') return []
  if (!hasPendingVersionChange(member))
    return k3s.current ? [] : [hostFinding(input, ['asks', 'finding.reboot.new-settings'], member)]
  if (drift.binary === undefined) return []
  const versions = { runs: k3s.runs ?? '', installed: binary?.version ?? '' }
  const args = { ...versions, cluster: input.spec.cluster, host: member.name }
  return [finding('fatal', createMessage('finding.reboot.new-version', args), [member.id])]
}

const checkHost = (input: PlannerInput, member: Member): readonly Finding[] => [
  ...checkStagedChanges(input, member),
  ...(member.own.k3s?.disabled === true
    ? [hostFinding(input, ['fatal', 'finding.reboot.k3s-disabled'], member)]
    : []),
  ...(member.external.node === 'cordoned' && member.external.drained !== true
    ? [hostFinding(input, ['note', 'finding.reboot.stays-cordoned'], member)]
    : []),
]

/**
 * Refuses to reboot a voter that the quorum needs. Failing servers among the targets go first, and count as
 * voters afterwards. With one or two servers, any reboot interrupts the API, which is only a warning.
 */
const checkServers = (input: PlannerInput, targets: readonly Member[]): readonly Finding[] => {
  const { cluster } = input.spec
  const servers = quorumMembersOf(input)
  const voters = targets.filter(({ membership }) => membership === 'voter')
  const [first] = voters
  if (first === undefined) return []
  if (servers.length < 3) {
    const code = servers.length === 1 ? 'finding.reboot.outage.one' : 'finding.reboot.outage.two'
    return [finding('asks', createMessage(code, { cluster, hosts: first.name }))]
  }
  const down = servers.filter((server) => server.membership !== 'voter' && !targets.includes(server))
  const left = servers.length - down.length - 1
  const { quorum } = votesOf(input)
  const others = formatHostNames(down)
  const args = { cluster, host: first.name, left, voters: servers.length, quorum, others }
  return left >= quorum ? [] : [finding('fatal', createMessage('finding.reboot.quorum', args), [first.id])]
}

/**
 * An unreachable host is an error if the user named it. If the request is for the whole cluster, the host is
 * skipped with a warning.
 */
const checkUnreachable = (input: PlannerInput, { hosts }: RebootSelection, member: Member): Finding =>
  hostFinding(
    input,
    hosts === undefined ? ['asks', 'finding.reboot.skipped'] : ['fatal', 'finding.reboot.offline'],
    member,
  )

const checkSelection = (input: PlannerInput, selection: RebootSelection): readonly Finding[] =>
  selection.inWindow === true && input.spec.upgrade?.window === undefined
    ? [finding('fatal', createMessage('finding.reboot.no-window', { cluster: input.spec.cluster }))]
    : []

/** Decides which hosts a reboot concerns and which of them are drained, and explains what that means. */
export const chooseReboots = (
  input: PlannerInput,
  selection: RebootSelection,
): Choice<RequestParams<'reboot'>> => {
  const chosen = chosenMembers(input, selection.hosts)
  const reachable = chosen.filter((member) => isReachable(input, member))
  const targets = reachable.filter(
    ({ own }) => selection.ifNeeded !== true || own.rebootPending !== undefined,
  )
  const undrained = new Map(targets.map((member) => [member, whyNotDrained(input, member, targets)]))
  const drains = selection.drain !== false
  return {
    params: {
      hosts: targets.map((member) => ({
        id: member.id,
        boot: member.external.boot ?? '',
        evicts: drains && undrained.get(member) === null,
      })),
      voters: votersOf(input),
      timeoutMinutes: selection.timeoutMinutes ?? DEFAULT_REBOOT_TIMEOUT_MINUTES,
      ...(selection.inWindow === true ? { inWindow: true } : {}),
    },
    findings: [
      ...checkSelection(input, selection),
      ...chosen
        .filter((one) => !isReachable(input, one))
        .map((one) => checkUnreachable(input, selection, one)),
      ...checkServers(input, targets),
      ...targets.flatMap((member) => checkHost(input, member)),
      ...[...undrained].flatMap(([member, why]) =>
        drains && why !== null ? [hostFinding(input, ['note', why], member)] : [],
      ),
      ...targets
        .filter(({ id }) => selection.coordinatorHosts.includes(id))
        .map((member) => hostFinding(input, ['note', 'finding.reboot.coordinator'], member)),
    ],
  }
}
