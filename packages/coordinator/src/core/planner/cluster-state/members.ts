import {
  compareNames,
  type HostId,
  type HostView,
  type PlannerInput,
  type ResolvedConfig,
  type Role,
} from '@drover/protocol'
import { isOfflinePastGrace, type Membership, membershipOf } from './membership.ts'
import { isReachable } from './freshness.ts'
import { isBystander } from './record.ts'
import { hasStartOrder } from './orders-in-flight.ts'

/** A cluster's host, with its role and etcd membership. */
export type Member = HostView & {
  readonly id: HostId
  readonly role: Role
  /** Always `none` for an agent, which holds no cluster data. */
  readonly membership: Membership
}

/**
 * Compares servers by join order: as the spec lists them, otherwise by name. The stored resolved config has
 * no order.
 */
export const byJoinOrder =
  ({ spec }: Pick<PlannerInput, 'spec'>) =>
  (a: Pick<Member, 'name'>, b: Pick<Member, 'name'>): number => {
    const position = ({ name }: Pick<Member, 'name'>): number => spec.servers.names?.indexOf(name) ?? 0
    return position(a) - position(b) || compareNames(a.name, b.name)
  }

type MemberLists = Readonly<Record<Role | 'all', readonly Member[]>>

/** Every rule needs the members, and the input is immutable, so they are built once per input. */
const MEMBERS_CACHE = new WeakMap<PlannerInput, MemberLists>()

/**
 * Returns the cluster's hosts, optionally for one role, with the servers first and in join order. Hosts with
 * no known state are skipped.
 */
export const membersOf = (input: PlannerInput, only?: Role): readonly Member[] =>
  MEMBERS_CACHE.getOrInsertComputed(input, readMembers)[only ?? 'all']

/** True for a member that is no longer in the spec and is being removed. */
export const isLeaving = ({ resolved }: Pick<PlannerInput, 'resolved'>, id: HostId): boolean =>
  resolved.leaving?.includes(id) === true

/** Returns the members that aren't leaving, optionally for one role. */
export const stayingMembersOf = (input: PlannerInput, only?: Role): readonly Member[] =>
  input.resolved.leaving === undefined
    ? membersOf(input, only)
    : membersOf(input, only).filter(({ id }) => !isLeaving(input, id))

/** Returns the members that the rules set up: those that stay, and during upkeep only its hosts. */
export const remainingMembersOf = (input: PlannerInput, only?: Role): readonly Member[] =>
  input.upkeepHosts === undefined
    ? stayingMembersOf(input, only)
    : stayingMembersOf(input, only).filter(({ id }) => !isBystander(input, id))

const readMembers = (input: PlannerInput): MemberLists => {
  const members = Object.entries(input.resolved.roles).flatMap(([key, role]) => {
    const id = key as HostId
    const host = input.view.hosts[id]
    const membership = role === 'server' ? membershipOf(input, id) : 'none'
    return host === undefined ? [] : [{ ...host, id, role, membership }]
  })
  const server = members.filter(({ role }) => role === 'server').toSorted(byJoinOrder(input))
  const agent = members.filter(({ role }) => role === 'agent')
  return { server, agent, all: [...server, ...agent] }
}

/** Returns the only server that may initialize the cluster, or undefined if it isn't in the view. */
export const firstServerOf = (input: PlannerInput): Member | undefined =>
  membersOf(input, 'server').find((member) => member.id === input.resolved.seed)

export const serverIdsOf = (roles: ResolvedConfig['roles']): HostId[] =>
  (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server')

/**
 * Offline agents are skipped only if some server is reachable. If none is, the fault may be on the
 * coordinator's side.
 */
const isAnyServerReachable = (input: PlannerInput): boolean =>
  membersOf(input, 'server').some((server) => isReachable(input, server))

/**
 * True for a server that was off while its cluster moved to new addresses. It has no vote in the moved
 * cluster.
 */
const hasMissedMove = ({ resolved: { move, incarnation } }: PlannerInput, { id, own }: Member): boolean =>
  move !== undefined && !move.servers.includes(id) && (own.claim?.incarnation ?? incarnation) < incarnation

/**
 * True for a joined k3s agent that has been offline long enough for the plan to continue without it, and
 * likewise for a server that has missed a move. False if it went offline while k3s was starting, because the
 * start may be the cause and could take down the next host too.
 */
export const isSkippableOfflineAgent = (input: PlannerInput, member: Member): boolean => {
  const { id, role, clone, own } = member
  return (
    (role === 'agent' || hasMissedMove(input, member)) &&
    own.k3s?.wasActive === true &&
    clone !== true &&
    isOfflinePastGrace(input, member) &&
    !isLeaving(input, id) &&
    !hasStartOrder(input, id) &&
    isAnyServerReachable(input)
  )
}
