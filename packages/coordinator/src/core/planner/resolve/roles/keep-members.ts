// Decides which of a cluster's members keep their roles, and which leave.
import { type HostId, type HostView, isSameJson, isVotingMember, type Role } from '@drover/protocol'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import {
  isDeclaredLost,
  isSelectedAsAgent,
  isSelectedAsServer,
  keepsRoleAndAddress,
  type RoleCandidate,
} from '../../cluster-state/role-candidate.ts'
import { isBeingChanged, isOutOfEtcd } from '../../cluster-state/role-changes.ts'
import { isUnlisted } from '../../cluster-state/confirmed-servers.ts'
import { compareHostScores, scoreHost } from './score-host.ts'

type Members = { readonly roles: Map<HostId, Role>; readonly leaving: Set<HostId> }

const isStillInSpec = (input: ResolveInput, one: RoleCandidate, role: Role): boolean =>
  role === 'agent' ? isSelectedAsAgent(input, one) : isSelectedAsServer(input, one)

/**
 * Picks the servers to remove when there are more than the spec's count: those that etcd has removed, those
 * already chosen, then non-voters, those that `agents` selects, the slowest, and the first server last.
 */
const surplusServers = (
  input: ResolveInput,
  members: Members,
  known: ReadonlyMap<HostId, RoleCandidate>,
): readonly HostId[] => {
  const { names, count } = input.spec.servers
  const stay = [...members.roles].flatMap(([id, role]) =>
    role === 'server' && !members.leaving.has(id) ? (known.get(id) ?? []) : [],
  )
  if (names !== undefined || stay.length <= count) return []
  const isNotVoting = ({ host }: RoleCandidate): boolean =>
    !host.online.value || (input.previous?.etcd !== undefined && !isVotingMember(host.own.etcd))
  const rank = (one: RoleCandidate): number =>
    (isUnlisted(input, one.id) ? 0 : 16) +
    (one.id === input.previous?.seed ? 8 : 0) +
    (input.previous?.roleChanges?.[one.id] === undefined ? 4 : 0) +
    (isNotVoting(one) ? 0 : 2) +
    (isSelectedAsAgent(input, one) ? 0 : 1)
  const order = stay.toSorted(
    (a, b) =>
      rank(a) - rank(b) ||
      compareHostScores(scoreHost(b.host), scoreHost(a.host)) ||
      (a.host.name < b.host.name ? 1 : -1),
  )
  return order.slice(0, stay.length - count).map(({ id }) => id)
}

/**
 * True if an earlier plan has uninstalled this host, or has begun to take it out for a role change. It then
 * finishes leaving, even if the spec now wants it in its old role.
 */
const isPartlyRemoved = (input: ResolveInput, { id, host }: RoleCandidate): boolean => {
  if (input.previous?.leaving?.includes(id) !== true) return false
  if (host.own.k3s === null) return true
  return (
    input.previous.roleChanges?.[id] !== undefined &&
    (host.external.node === 'cordoned' || isOutOfEtcd(host) || isBeingChanged(input, id))
  )
}

/** True if the member was chosen by a selector that is unchanged, and that its labels no longer match. */
const isRelabelled = (input: ResolveInput, one: RoleCandidate, role: Role): boolean => {
  const { spec, approved } = input
  const section = role === 'agent' ? 'agents' : 'servers'
  const select = approved?.[section]?.select
  return (
    approved !== undefined &&
    select !== undefined &&
    isSameJson(select, spec[section]?.select) &&
    !isStillInSpec({ ...input, spec: approved }, one, role)
  )
}

/** An automatic repair removes nobody else, because nobody reviews its plan. */
const isKeptOutsideSpec = (input: ResolveInput, one: RoleCandidate, role: Role): boolean =>
  input.previous?.leaving?.includes(one.id) !== true &&
  (input.unasked === true || (input.keepsRelabelled === true && isRelabelled(input, one, role)))

const keepsRole = (input: ResolveInput, one: RoleCandidate | undefined, role: Role): boolean =>
  one !== undefined &&
  !isDeclaredLost(input, one.id) &&
  !isPartlyRemoved(input, one) &&
  (isStillInSpec(input, one, role) || isKeptOutsideSpec(input, one, role))

const isKnownToCluster = (host: HostView | undefined): boolean => {
  const { node = 'absent', listed = 'none' } = host?.external ?? {}
  return node !== 'absent' || listed !== 'none'
}

/**
 * A host without k3s is chosen again like a free one, unless it leaves a Node or an etcd member behind. An
 * automatic move changes no role, so a host that has gone before it could join doesn't stop it.
 */
const isChosenAgain = (
  { view, unasked, followsAddresses }: ResolveInput,
  id: HostId,
  stays: boolean,
): boolean => (stays ? !(unasked === true && followsAddresses === true) : !isKnownToCluster(view.hosts[id]))

/** Existing members keep their roles. Those no longer in the spec are marked as leaving. */
export const keepMembers = (input: ResolveInput, all: readonly RoleCandidate[]): Members => {
  const { previous, view } = input
  const members: Members = { roles: new Map(), leaving: new Set() }
  if (previous === null) return members
  const known = new Map(all.map((one) => [one.id, one]))
  for (const [key, role] of Object.entries(previous.roles)) {
    const id = key as HostId
    const stays = keepsRole(input, known.get(id), role)
    if (!keepsRoleAndAddress(view, previous, id) && isChosenAgain(input, id, stays)) continue
    members.roles.set(id, role)
    if (!stays) members.leaving.add(id)
  }
  for (const id of surplusServers(input, members, known)) members.leaving.add(id)
  return members
}
