import { type HostId, type PlannerInput, serverUrlFromConfig } from '@drover/protocol'
import { apiUrl } from '../../api-url.ts'
import { isOnEtcd } from './datastore.ts'
import { membersOf, isLeaving } from './members.ts'
import { membershipOf } from './membership.ts'
import { nextRoleOf } from './role-changes.ts'
import { serverUrlFor } from './addresses.ts'

/** A remaining server that other hosts can join through. */
type JoinCandidate = { readonly id: HostId; readonly votes: boolean }

/**
 * Caches the servers to join through per input, because every host needs them. The first server leads the
 * list.
 */
const CANDIDATES_CACHE = new WeakMap<PlannerInput, readonly JoinCandidate[]>()

const readCandidates = (input: PlannerInput): readonly JoinCandidate[] => {
  const { node, seed } = input.resolved
  const all = membersOf(input, 'server').flatMap(({ id, membership }) =>
    node[id] === undefined || isLeaving(input, id) ? [] : [{ id, votes: membership === 'voter' }],
  )
  return [...all.filter(({ id }) => id === seed), ...all.filter(({ id }) => id !== seed)]
}

const otherCandidates = (input: PlannerInput, id: HostId): readonly JoinCandidate[] => {
  const all = CANDIDATES_CACHE.getOrInsertComputed(input, readCandidates)
  return all.filter((candidate) => candidate.id !== id)
}

/** True once k3s has been started on the host since the last restore. Its join URL then stays the same. */
const hasStarted = (input: PlannerInput, id: HostId): boolean => {
  if (input.resolved.roles[id] === 'server') return membershipOf(input, id) !== 'none'
  const k3s = input.view.hosts[id]?.own.k3s ?? null
  const isStarting = input.open.some((order) => order.host === id && order.kind === 'k3s.start')
  return k3s !== null && k3s.incarnation === input.resolved.incarnation && (k3s.wasActive || isStarting)
}

const configuredJoinUrl = ({ view }: PlannerInput, id: HostId): string | null =>
  serverUrlFromConfig(view.hosts[id]?.own.config?.text ?? '')

/**
 * Returns the join server named in a host's config, if it is still in the cluster. For a host that hasn't
 * started k3s yet, it must also be voting.
 */
const currentJoinServer = (
  input: PlannerInput,
  id: HostId,
  candidates: readonly JoinCandidate[],
): JoinCandidate | undefined => {
  const named = configuredJoinUrl(input, id)
  const candidate = candidates.find((server) => serverUrlFor(input, id, server.id) === named)
  return candidate !== undefined && (candidate.votes || hasStarted(input, id)) ? candidate : undefined
}

/**
 * Returns the server that a host joins through, also after losing its data. A joined host keeps the one it
 * has. A new host gets the first server, or the next voter if the first isn't voting. For the first server
 * itself, the result is null until another server votes.
 */
export const joinServerOf = (input: PlannerInput, id: HostId): HostId | null => {
  const { seed } = input.resolved
  const candidates = otherCandidates(input, id)
  // A first server that is about to be demoted never joins as a server again.
  if (id === seed && (!isOnEtcd(input) || nextRoleOf(input.resolved, id) !== undefined)) return null
  const candidate = currentJoinServer(input, id, candidates) ?? candidates.find((one) => one.votes)
  return candidate?.id ?? (id === seed ? null : seed)
}

const isRemote = ({ resolved }: PlannerInput, id: HostId): boolean => resolved.node[id]?.remote === true

/**
 * Returns the virtual IP if the host joins through it, otherwise null. New agents at its site use it, and
 * joined agents keep the address they joined through. Servers never use it, because they must find each other
 * even without quorum.
 */
export const joinVipOf = (input: PlannerInput, id: HostId): string | null => {
  const { vip } = input.spec
  const own = input.view.hosts[id]?.own
  if (vip === undefined || own === undefined || input.resolved.roles[id] !== 'agent') return null
  const isNew = own.k3s?.wasActive !== true && !hasStarted(input, id) && !isRemote(input, id)
  return isNew || configuredJoinUrl(input, id) === apiUrl(vip.address) ? vip.address : null
}
