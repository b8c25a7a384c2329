import {
  type HostId,
  type HostView,
  formatMessage,
  type LostHost,
  type Role,
  createMessage,
  type ResolvedConfig,
  type View,
} from '@drover/protocol'
import { hasLabels, formatLabels } from '@drover/protocol/summary'
import type { ResolveInput } from './resolve-input.ts'
import { hasFreshInventory } from './freshness.ts'

/** A host that could be given a role in the cluster. */
export type RoleCandidate = { readonly id: HostId; readonly host: HostView }

const byName = (a: RoleCandidate, b: RoleCandidate): number => (a.host.name < b.host.name ? -1 : 1)

/** Returns all hosts in the view sorted by name, so that the choice is deterministic. */
export const roleCandidatesOf = (view: View): readonly RoleCandidate[] =>
  Object.entries(view.hosts)
    .map(([id, host]) => ({ id: id as HostId, host }))
    .toSorted(byName)

/**
 * Returns the cluster that owns a host, by an approved plan or by the host's own membership record. Null if
 * the host is free.
 */
export const owningClusterOf = (host: HostView): string | null =>
  host.cluster ?? host.own.claim?.cluster ?? null

/** False for a host that a restore has replaced, which is free to join again. */
export const isToBeCleanedUp = (lost: LostHost | undefined): boolean =>
  lost !== undefined && lost.onlyStops !== true

/** True for a host that the operator declared permanently lost, until it has been cleaned up. */
export const isDeclaredLost = ({ previous }: Pick<ResolveInput, 'previous'>, id: HostId): boolean =>
  isToBeCleanedUp(previous?.lost?.[id])

/** Returns the unreachable member whose node address a free host has, as it does after a reinstall. */
export const displacedMemberOf = (input: ResolveInput, { id, host }: RoleCandidate): HostView | undefined => {
  const { roles = {}, node = {} } = input.previous ?? {}
  if (id in roles) return undefined
  const addresses = host.measured?.value.addresses.map(({ ip }) => ip) ?? []
  return (Object.keys(roles) as HostId[])
    .filter((other) => addresses.includes(node[other]?.ip ?? '') && !isDeclaredLost(input, other))
    .map((other) => input.view.hosts[other])
    .find((member) => member?.online.value === false)
}

/**
 * True if a host can be given a role: it is active, isn't lost or in another cluster, has a fresh inventory,
 * and has no member's address.
 */
export const isAssignable = (input: ResolveInput, one: RoleCandidate): boolean => {
  const { id, host } = one
  const owner = owningClusterOf(host)
  return (
    !isDeclaredLost(input, id) &&
    host.state === undefined &&
    (owner === null || owner === input.spec.cluster) &&
    hasFreshInventory(host, input.now) &&
    displacedMemberOf(input, one) === undefined
  )
}

/** True if the host's join token allows the role. */
export const mayTakeRole = (host: HostView, role: Role): boolean =>
  host.mayBe === 'any' || host.mayBe === role

/** Formats a label selector as `key=value,key=value`. */
export const formatSelector = (select: Readonly<Record<string, string>>): string =>
  formatLabels(select) || formatMessage(createMessage('selector.any'))

export const matchesSelector = (host: HostView, select: Readonly<Record<string, string>>): boolean =>
  hasLabels(host.labels, select)

const isBare = ({ seenAt, own: { claim, k3s } }: HostView): boolean =>
  seenAt !== null && claim === null && k3s === null

/**
 * True if a previously approved host keeps its role and address. It loses them only if it reports having
 * neither k3s nor a cluster membership record. The first server keeps them even then if k3s has run on
 * another host, because no other server may initialize the cluster.
 */
export const keepsRoleAndAddress = (view: View, previous: ResolvedConfig, id: HostId): boolean => {
  const host = view.hosts[id]
  if (host === undefined || !isBare(host) || previous.roleChanges?.[id] !== undefined) return true
  return (
    id === previous.seed &&
    Object.keys(previous.roles).some((other) => {
      const seen = view.hosts[other as HostId]
      return other !== id && seen !== undefined && seen.own.k3s?.wasActive === true
    })
  )
}

/** True if the first server has left its cluster, as after a repair that a restored database predates. */
export const hasFirstServerLeft = (view: View, { seed, roles, incarnation }: ResolvedConfig): boolean => {
  const first = view.hosts[seed]
  const claims = Object.keys(roles).flatMap((id) => view.hosts[id as HostId]?.own.claim ?? [])
  return (
    first !== undefined &&
    isBare(first) &&
    claims.some((claim) => claim.incarnation === incarnation && claim.seed !== seed)
  )
}

export const isSelectedAsAgent = (input: ResolveInput, { host }: RoleCandidate): boolean => {
  const { agents } = input.spec
  return (
    agents?.names?.includes(host.name) === true ||
    (agents?.select !== undefined && matchesSelector(host, agents.select))
  )
}

export const isSelectedAsServer = ({ spec }: ResolveInput, { host }: RoleCandidate): boolean => {
  const { names, select } = spec.servers
  return names?.includes(host.name) ?? (select === undefined || matchesSelector(host, select))
}
