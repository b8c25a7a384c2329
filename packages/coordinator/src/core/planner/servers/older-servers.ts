import { type HostId, type PlanInput, quorumOf, type RequestOf } from '@drover/protocol'
import { isOnEtcd } from './datastore.ts'
import { type Member, membersOf, seedOf } from './members.ts'
import { isReachable } from './facts.ts'

/**
 * True for a server, other than the first, whose claim and any etcd data belong to an earlier incarnation.
 */
export const isOlder = (input: PlanInput, { id, role, own: { claim } }: Member): boolean =>
  isOnEtcd(input) &&
  role === 'server' &&
  id !== input.settled.seed &&
  claim !== null &&
  claim.cluster === input.spec.cluster &&
  claim.incarnation < input.settled.incarnation

/** Returns the servers that still belong to an earlier incarnation. */
export const olderServers = (input: PlanInput): readonly Member[] =>
  membersOf(input, 'server').filter((server) => isOlder(input, server))

/**
 * True once the first server has started in the new incarnation. Servers that return after that join it one
 * by one.
 */
export const isGoingOn = (input: PlanInput): boolean => {
  const seed = seedOf(input)
  return seed !== undefined && seed.membership !== 'none' && seed.membership !== 'stopped'
}

/** Returns the servers that the operator declared permanently offline in a restore request. */
export const leftOut = (request: RequestOf<'restore'> | undefined): ReadonlySet<HostId> =>
  new Set(request?.params.without)

/**
 * The unreachable members of the previous incarnation, and whether they could form its quorum on their own.
 */
export type Absent = {
  readonly away: readonly Member[]
  readonly members: number
  readonly quorum: number
  readonly mayGoOn: boolean
}

/**
 * Returns the unreachable servers that have data of the previous incarnation, except those declared
 * permanently offline.
 */
export const absentOlder = (input: PlanInput, request: RequestOf<'restore'> | undefined): Absent => {
  const left = leftOut(request)
  const away = olderServers(input).filter((server) => !left.has(server.id) && !isReachable(input, server))
  const members = membersOf(input, 'server').filter(
    ({ own: { claim } }) => claim?.cluster === input.spec.cluster,
  ).length
  const quorum = quorumOf(members)
  return { away, members, quorum, mayGoOn: away.length >= quorum }
}
