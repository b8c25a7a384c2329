import { createMessage, type PlannerInput, type Rule } from '@drover/protocol'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { isApiUp, otherNonVoters, pickEtcdChangeServer, votesOf } from '../cluster-state/servers.ts'
import {
  cleanUpRemovedHost,
  drainAction,
  isListedInEtcd,
  type MemberRemoval,
  removeEtcdMemberAction,
  uninstallAction,
  waitNodeStatus,
  whenServerAvailable,
} from './removal.ts'
import {
  firstServerOf,
  isLeaving,
  type Member,
  membersOf,
  remainingMembersOf,
} from '../cluster-state/members.ts'
import { collectDecisions, type HostDecision } from '../actions/rule-results.ts'
import { hasClusterFiles, isNodeWorking } from '../cluster-state/host-state.ts'
import { asHostRemovalWait, waitEtcdVote, waitForOtherVoters, waitIfUnreachable } from '../waits/wait.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'

/**
 * True if the member must be removed from etcd before its k3s stops. A stopped member still counts towards
 * quorum, so stopping first would lose quorum or leave no room for another failure.
 */
const mustLeaveEtcdFirst = (input: PlannerInput, leaver: Member): boolean => {
  if (!isOnEtcd(input) || !isListedInEtcd(leaver) || leaver.membership !== 'voter') return false
  const { voting, quorum } = votesOf(input)
  return voting - 1 <= quorum
}

/**
 * True if the Node is Ready and may have pods, or its drain is still running. A cordon, whether a user's or
 * the drain's own, doesn't mean that they are gone, and the kubelet must keep running until they are.
 */
const needsDrain = ({ open }: PlannerInput, leaver: Member): boolean =>
  leaver.external.node === 'ready' ||
  (isNodeWorking(leaver) && leaver.external.evicted !== true) ||
  open.some(({ kind, change, endedAt }) => kind === 'node.drain' && change === leaver.id && endedAt === null)

/**
 * Returns the other servers that must vote again before this member is removed. Empty if it isn't an etcd
 * member.
 */
const missingVotes = (input: PlannerInput, { id, role, external }: Member): readonly Member[] =>
  role === 'server' && isOnEtcd(input) && external.listed !== 'none' ? otherNonVoters(input, id) : []

/** Decides the next removal step while k3s is still installed on the host. */
const decideWhileInstalled = (removal: MemberRemoval): HostDecision => {
  const { input, leaver } = removal
  const reachWait = waitIfUnreachable(input, leaver)
  if (reachWait !== null) return asHostRemovalWait(reachWait)
  const nonVoters = missingVotes(input, leaver)
  if (nonVoters.length > 0) return waitForOtherVoters(input, leaver, { nonVoters, code: 'wait.quorum.leave' })
  if (leaver.external.node === undefined && leaver.own.k3s?.wasActive === true)
    return whenServerAvailable(removal, waitNodeStatus(removal))
  if (needsDrain(input, leaver)) return whenServerAvailable(removal, drainAction(removal))
  if (!mustLeaveEtcdFirst(input, leaver)) return uninstallAction(removal)
  return whenServerAvailable(
    removal,
    removeEtcdMemberAction(
      removal,
      'any',
      createMessage('why.etcd.remove.first', { host: leaver.name, voters: votesOf(input).voters }),
    ),
  )
}

/** Decides the next step that takes a host out of the cluster. Null once it is out. */
export const decideRemoval = (input: PlannerInput, leaver: Member): HostDecision => {
  const firstServer = firstServerOf(input)
  if (firstServer === undefined) return null
  const by = isOnEtcd(input) ? pickEtcdChangeServer(input, leaver.id) : firstServer
  if (by === undefined) return waitEtcdVote(firstServer)
  return hasClusterFiles(leaver, input.spec.cluster)
    ? decideWhileInstalled({ input, leaver, by })
    : cleanUpRemovedHost({ input, leaver, by })
}

/** Picks a tenth of the agents, at least one. Agents whose removal has begun come first. */
const nextAgentBatch = (input: PlannerInput, leaving: readonly Member[]): readonly Member[] => {
  const available = leaving.filter(
    (leaver) => isReachable(input, leaver) || !hasClusterFiles(leaver, input.spec.cluster),
  )
  const now = available.slice(0, Math.max(1, Math.ceil(remainingMembersOf(input, 'agent').length / 10)))
  return [...now, ...leaving.filter((leaver) => !available.includes(leaver))]
}

const progressOf = (input: PlannerInput, leaver: Member): number => {
  if (!hasClusterFiles(leaver, input.spec.cluster)) return 0
  if (leaver.external.node === 'cordoned' || !isListedInEtcd(leaver)) return 1
  return leaver.online.value ? 2 : 3
}

const byProgress = (input: PlannerInput, role: Member['role']): readonly Member[] =>
  membersOf(input, role)
    .filter(({ id }) => isLeaving(input, id) && nextRoleOf(input.resolved, id) === undefined)
    .toSorted((a, b) => progressOf(input, a) - progressOf(input, b))

/**
 * Removes the hosts that left the spec: agents a tenth at a time, and servers one by one while all remaining
 * servers vote.
 */
export const removeMembers: Rule = {
  independent: false,
  decide: (input) => {
    const leaving = [
      ...nextAgentBatch(input, byProgress(input, 'agent')),
      ...byProgress(input, 'server').slice(0, 1),
    ]
    return collectDecisions(leaving.map((leaver) => decideRemoval(input, leaver)))
  },
}

const hasReturned = (input: PlannerInput, { id, online }: Member): boolean =>
  Object.hasOwn(input.resolved.lost ?? {}, id) && isLeaving(input, id) && online.value

const isForgotten = ({ external }: Member): boolean =>
  external.node === 'absent' && external.listed === 'none'

/**
 * Cleans up a replaced server that has come back. That can't affect the cluster, so it waits neither for a
 * window nor for a missing server, which this host may have to replace.
 */
export const cleanUpReturnedServer: Rule = {
  independent: true,
  decide: (input) => {
    const server = membersOf(input, 'server').find((one) => hasReturned(input, one) && isForgotten(one))
    return collectDecisions(server !== undefined && isApiUp(input) ? [decideRemoval(input, server)] : [])
  },
}

/**
 * Removes the replaced agents that have come back. Their pods run a second time, so this waits for no
 * upgrade.
 */
export const cleanUpReturnedAgents: Rule = {
  independent: true,
  decide: (input) => {
    const returned = byProgress(input, 'agent').filter((agent) => hasReturned(input, agent))
    return collectDecisions(nextAgentBatch(input, returned).map((agent) => decideRemoval(input, agent)))
  },
}
