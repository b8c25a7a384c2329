import type { HostId, HostView, PlannerInput, ResolvedConfig, Role } from '@drover/protocol'
import { type Membership, membershipOf } from './membership.ts'

/** A cluster's host, with its role and etcd membership. */
export type Member = HostView & {
  readonly id: HostId
  readonly role: Role
  /** Always `none` for an agent, which holds no cluster data. */
  readonly membership: Membership
}

/** Every rule needs the members, and the input is immutable, so they are built once per input. */
const MEMBERS_CACHE = new WeakMap<PlannerInput, readonly Member[]>()

/**
 * Returns the cluster's hosts, optionally for one role, in the order of the resolved config. Hosts with no
 * known state are skipped.
 */
export const membersOf = (input: PlannerInput, only?: Role): readonly Member[] => {
  const all = MEMBERS_CACHE.get(input) ?? readMembers(input)
  MEMBERS_CACHE.set(input, all)
  return only === undefined ? all : all.filter(({ role }) => role === only)
}

/** True for a member that is no longer in the spec and is being removed. */
export const isLeaving = ({ resolved }: Pick<PlannerInput, 'resolved'>, id: HostId): boolean =>
  resolved.leaving?.includes(id) === true

/** Returns the members that aren't leaving, optionally for one role. */
export const remainingMembersOf = (input: PlannerInput, only?: Role): readonly Member[] =>
  input.resolved.leaving === undefined
    ? membersOf(input, only)
    : membersOf(input, only).filter(({ id }) => !isLeaving(input, id))

const readMembers = (input: PlannerInput): readonly Member[] =>
  Object.entries(input.resolved.roles).flatMap(([key, role]) => {
    const id = key as HostId
    const host = input.view.hosts[id]
    const membership = role === 'server' ? membershipOf(input, id) : 'none'
    return host === undefined ? [] : [{ ...host, id, role, membership }]
  })

/** Returns the only server that may initialize the cluster, or undefined if it isn't in the view. */
export const firstServerOf = (input: PlannerInput): Member | undefined =>
  membersOf(input, 'server').find((member) => member.id === input.resolved.seed)

export const serverIdsOf = (roles: ResolvedConfig['roles']): HostId[] =>
  (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server')
