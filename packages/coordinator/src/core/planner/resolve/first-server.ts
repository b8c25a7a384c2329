import type { Finding, HostId, ResolvedConfig } from '@drover/protocol'
import { byJoinOrder } from '../cluster-state/members.ts'
import { serversWithNewAddress } from '../membership/check-address-changes.ts'
import { chooseClusterMove } from '../membership/choose-cluster-move.ts'
import { hasClusterEverStarted, remainingServersOf } from '../cluster-state/servers.ts'
import type { RoleAssignment } from './roles/assign.ts'
import { hasFirstServerLeft } from '../cluster-state/role-candidate.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { incarnationOf, isFirstServerBehindMove } from '../cluster-state/host-state.ts'
import { hostNameOf } from '../cluster-state/names.ts'

type FirstServerChoice = Pick<ResolvedConfig, 'seed' | 'incarnation'>

/**
 * Picks the server that takes over as first server: the first remaining voter in join order. It has the data,
 * so it will never initialize a new cluster.
 */
const successorOf = (
  input: ResolveInput,
  { roles }: RoleAssignment,
  leaving: ReadonlySet<HostId>,
): HostId | undefined => {
  if (input.previous?.etcd === undefined) return undefined
  const { previous, view } = input
  const { stay, voting } = remainingServersOf(input, {
    roles: Object.fromEntries(roles),
    leaving: [...leaving],
  })
  // A first server with data from before a move mustn't stay first, even while no other server votes.
  const candidates =
    voting.length === 0 && isFirstServerBehindMove({ resolved: previous, view }) ? stay : voting
  const members = candidates
    .filter(
      (id) =>
        incarnationOf(view.hosts[id]) >= Math.max(...candidates.map((one) => incarnationOf(view.hosts[one]))),
    )
    .map((id) => ({ id, name: hostNameOf(input, id) }))
  return members.toSorted(byJoinOrder(input))[0]?.id
}

/**
 * Chooses the first server. It stays the same unless it leaves or has to rejoin, and then a voter takes over.
 * If the cluster has never started, any server can take over, and the incarnation counter rises so that hosts
 * record the new choice.
 */
const chooseFirstServer = (
  input: ResolveInput,
  assigned: RoleAssignment,
  moved: readonly HostId[],
): FirstServerChoice => {
  const { previous, incarnation } = input
  const { roles } = assigned
  const leaving = new Set([...assigned.leaving, ...moved])
  const servers = [...[...roles].filter(([id]) => !leaving.has(id)), ...assigned.nextRoles]
  // The only server may have moved, if the cluster is restored onto it.
  const first = servers.find(([, role]) => role === 'server')?.[0] ?? moved[0] ?? ('' as HostId)
  if (previous === null) return { seed: first, incarnation }
  const isMember = roles.get(previous.seed) === 'server'
  if (isMember && !leaving.has(previous.seed)) return { seed: previous.seed, incarnation }
  if (isMember && hasClusterEverStarted(input, previous))
    return { seed: successorOf(input, assigned, leaving) ?? previous.seed, incarnation }
  return { seed: first, incarnation: incarnation + 1 }
}

/** Chooses the first server, which is the one with the newest data if the whole cluster moves. */
export const chooseDataSource = (
  input: ResolveInput,
  assigned: RoleAssignment,
  node: ResolvedConfig['node'],
): {
  readonly fields: FirstServerChoice & Pick<ResolvedConfig, 'move'>
  readonly findings: readonly Finding[]
} => {
  const { fields, findings = [] } = chooseClusterMove(input, node, assigned.leaving) ?? {}
  const { previous, view } = input
  const mustRejoin =
    previous !== null &&
    (isFirstServerBehindMove({ resolved: previous, view }) || hasFirstServerLeft(view, previous))
  const behind = mustRejoin ? [previous.seed] : []
  return {
    fields: fields ?? chooseFirstServer(input, assigned, [...serversWithNewAddress(input, node), ...behind]),
    findings,
  }
}

/**
 * If the first server is demoted and no server with the data stays, it doesn't leave yet. It first has to
 * bring in the server that takes over from it.
 */
export const withDeferredHandover = (input: ResolveInput, assigned: RoleAssignment): RoleAssignment => {
  const { previous, view } = input
  if (previous === null || assigned.nextRoles.get(previous.seed) !== 'agent') return assigned
  const hasSuccessor = [...assigned.roles].some(
    ([id, role]) =>
      role === 'server' && !assigned.leaving.has(id) && view.hosts[id]?.own.k3s?.wasActive === true,
  )
  return hasSuccessor || !hasClusterEverStarted(input, previous)
    ? assigned
    : { ...assigned, leaving: new Set([...assigned.leaving].filter((id) => id !== previous.seed)) }
}
