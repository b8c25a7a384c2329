import { type HostId, type PlannerInput, quorumOf, type RequestOfKind } from '@drover/protocol'
import { isOnEtcd } from './datastore.ts'
import { type Member, membersOf, firstServerOf } from './members.ts'
import { incarnationOf } from './host-state.ts'
import { isOfflinePastGrace } from './membership.ts'
import { isReachable } from './freshness.ts'
import { recordedVotersOf } from './planned-quorum.ts'

/**
 * True for a server, other than the first, whose cluster membership record and any etcd data date from before
 * the latest restore.
 */
export const isPreRestoreMember = (input: PlannerInput, { id, role, own: { claim } }: Member): boolean =>
  isOnEtcd(input) &&
  role === 'server' &&
  id !== input.resolved.seed &&
  claim !== null &&
  claim.cluster === input.spec.cluster &&
  claim.incarnation < input.resolved.incarnation

/** Returns the servers whose state still dates from before the latest restore. */
export const preRestoreMembersOf = (input: PlannerInput): readonly Member[] =>
  membersOf(input, 'server').filter((server) => isPreRestoreMember(input, server))

/**
 * True once the first server has started with the restored data. Servers that return after that join it one
 * by one.
 */
export const hasRestoredClusterStarted = (input: PlannerInput): boolean => {
  const firstServer = firstServerOf(input)
  return (
    firstServer !== undefined && firstServer.membership !== 'none' && firstServer.membership !== 'stopped'
  )
}

/** Returns the servers that the operator declared permanently offline in a restore request. */
export const hostsSkippedByRestore = (request: RequestOfKind<'restore'> | undefined): ReadonlySet<HostId> =>
  new Set(request?.params.without)

/**
 * The unreachable etcd members from before the restore, and whether they could form a quorum of the old
 * cluster on their own.
 */
export type UnreachableOldMembers = {
  readonly away: readonly Member[]
  readonly members: number
  readonly quorum: number
  readonly couldFormQuorum: boolean
}

/**
 * Returns the unreachable servers that still have data from before the restore, except those declared
 * permanently offline.
 */
export const unreachableOldMembersOf = (
  input: PlannerInput,
  request: RequestOfKind<'restore'> | undefined,
): UnreachableOldMembers => {
  const skipped = hostsSkippedByRestore(request)
  const away = preRestoreMembersOf(input).filter(
    (server) => !skipped.has(server.id) && !isReachable(input, server),
  )
  const voters = recordedVotersOf(input, Math.max(0, ...away.map(incarnationOf)))
  // Without a list, any of them may have been the only member.
  if (voters === undefined) return { away, members: away.length, quorum: 1, couldFormQuorum: away.length > 0 }
  const quorum = quorumOf(voters.length)
  const votes = away.filter(({ id }) => voters.includes(id)).length
  return { away, members: voters.length, quorum, couldFormQuorum: votes >= quorum }
}

/**
 * Leaves out the steps in flight on offline servers with old data: those that a move goes without, and those
 * that went off after the first server was restored. The steps can't affect the new cluster, but would hold
 * back every change to its servers.
 */
export const withoutOrdersOfOldMembers = (input: PlannerInput): PlannerInput => {
  const { move, seed, incarnation } = input.resolved
  if (incarnation === 1 || input.open.length === 0) return input
  const isRestored = incarnationOf(input.view.hosts[seed]) >= incarnation
  const off = preRestoreMembersOf(input).filter((server) =>
    move?.servers.includes(server.id) === false
      ? !server.online.value
      : isRestored && isOfflinePastGrace(input, server),
  )
  return off.length === 0
    ? input
    : { ...input, open: input.open.filter(({ host }) => !off.some(({ id }) => id === host)) }
}

/**
 * True while a server still serves the cluster from before a restore. Its API counts as up, but an agent that
 * started now would watch the old data.
 */
export const isOldClusterServing = (input: PlannerInput): boolean =>
  incarnationOf(input.view.hosts[input.resolved.seed]) >= input.resolved.incarnation &&
  preRestoreMembersOf(input).some(({ online, own }) => online.value && own.k3s?.state === 'active')
