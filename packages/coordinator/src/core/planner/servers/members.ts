import type { HostId, HostView, PlanInput, Role } from '@drover/protocol'
import { type Membership, membershipOf } from './membership.ts'

/** A cluster's host, with its role and etcd membership. */
export type Member = HostView & {
  readonly id: HostId
  readonly role: Role
  /** Always `none` for an agent, which holds no cluster data. */
  readonly membership: Membership
}

/** Every rule needs the members, and the input is immutable, so they are built once per input. */
const KNOWN = new WeakMap<PlanInput, readonly Member[]>()

/** Returns the resolved hosts that are in the view, in resolved order, optionally for one role. */
export const membersOf = (input: PlanInput, only?: Role): readonly Member[] => {
  const all = KNOWN.get(input) ?? readMembers(input)
  KNOWN.set(input, all)
  return only === undefined ? all : all.filter(({ role }) => role === only)
}

/** True for a member that is no longer in the spec and is being removed. */
export const isLeaving = ({ settled }: Pick<PlanInput, 'settled'>, id: HostId): boolean =>
  settled.leaving?.includes(id) === true

/** Returns the members that aren't leaving, optionally for one role. */
export const stayersOf = (input: PlanInput, only?: Role): readonly Member[] =>
  input.settled.leaving === undefined
    ? membersOf(input, only)
    : membersOf(input, only).filter(({ id }) => !isLeaving(input, id))

const readMembers = (input: PlanInput): readonly Member[] =>
  Object.entries(input.settled.roles).flatMap(([key, role]) => {
    const id = key as HostId
    const host = input.view.hosts[id]
    const membership = role === 'server' ? membershipOf(input, id) : 'none'
    return host === undefined ? [] : [{ ...host, id, role, membership }]
  })

/** Returns the only server that may initialize the cluster, or undefined if it isn't in the view. */
export const seedOf = (input: PlanInput): Member | undefined =>
  membersOf(input, 'server').find((member) => member.id === input.settled.seed)
