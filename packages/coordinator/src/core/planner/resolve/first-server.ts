import {
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  type ResolvedConfig,
} from '@drover/protocol'
import { finding } from '../finding.ts'
import { byJoinOrder, serverIdsOf } from '../cluster-state/members.ts'
import { serversWithNewAddress } from '../membership/check-address-changes.ts'
import { chooseClusterMove } from '../membership/choose-cluster-move.ts'
import { hasClusterEverStarted, remainingServersOf } from '../cluster-state/servers.ts'
import { assignRoles, type RoleAssignment } from './roles/assign.ts'
import { hasFirstServerLeft, isDeclaredLost } from '../cluster-state/role-candidate.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { incarnationOf, isFirstServerBehindMove } from '../cluster-state/host-state.ts'
import { withoutHosts } from '../cluster-state/without-removed-hosts.ts'
import { hostNameOf } from '../cluster-state/names.ts'

type FirstServerChoice = Pick<ResolvedConfig, 'seed' | 'incarnation'>

const isConnectedServer = (host: HostView | undefined): boolean =>
  host?.online.value === true &&
  host.own.claim !== null &&
  host.own.k3s?.role === 'server' &&
  host.own.k3s.wasActive

/**
 * Goes back to the servers' incarnation if a restore was approved and never happened. Only the first server,
 * where it would have, can confirm that.
 */
export const withoutAbandonedRestore = (input: ResolveInput): ResolveInput => {
  const { previous, view, open, isRestore } = input
  if (previous === null || previous.move !== undefined || isRestore === true) return input
  const incarnation = Math.max(...serverIdsOf(previous.roles).map((id) => incarnationOf(view.hosts[id])))
  const isAbandoned =
    incarnation < previous.incarnation &&
    isConnectedServer(view.hosts[previous.seed]) &&
    open.every(({ kind }) => kind !== 'k3s.restore')
  if (!isAbandoned) return input
  // A person's plan must then replace the restore's run, which would otherwise count as done when retried.
  const goal = input.goal && {
    ...input.goal,
    isUpkeepAlone: input.unasked === true && input.goal.isUpkeepAlone,
  }
  return { ...input, goal, incarnation, previous: { ...previous, incarnation } }
}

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

const withoutLeaving = (assigned: RoleAssignment, id: HostId): RoleAssignment => ({
  ...assigned,
  leaving: assigned.leaving.difference(new Set([id])),
})

/**
 * If the first server is demoted and no server with the data stays, it doesn't leave yet. It first has to
 * bring in the server that takes over from it.
 */
const withDeferredHandover = (input: ResolveInput, assigned: RoleAssignment): RoleAssignment => {
  const { previous, view } = input
  if (previous === null || assigned.nextRoles.get(previous.seed) !== 'agent') return assigned
  const hasSuccessor = [...assigned.roles].some(
    ([id, role]) =>
      role === 'server' && !assigned.leaving.has(id) && view.hosts[id]?.own.k3s?.wasActive === true,
  )
  return hasSuccessor || !hasClusterEverStarted(input, previous)
    ? assigned
    : withoutLeaving(assigned, previous.seed)
}

/** Returns the leaving server that the cluster has to continue from, after a move or the first server's loss. */
export const neededLeaverOf = (
  input: ResolveInput,
  { roles, leaving }: RoleAssignment,
  { seed, move }: Pick<ResolvedConfig, 'seed' | 'move'>,
): HostId | undefined => {
  if (!leaving.has(seed) || input.kept !== undefined) return undefined
  if (move !== undefined) return seed
  if (!isDeclaredLost(input, seed)) return undefined
  const { voting } = remainingServersOf(input, { roles: Object.fromEntries(roles) })
  return voting.find((id) => leaving.has(id) && !isDeclaredLost(input, id))
}

/** Makes that server stay, even if it was declared lost and is back. */
export const withServerKept = (input: ResolveInput, kept: HostId): ResolveInput => {
  const { previous } = input
  const lost = previous?.lost && { lost: withoutHosts(previous.lost, [kept]) }
  return { ...input, kept, previous: previous && { ...previous, ...lost } }
}

/**
 * Assigns the roles. A kept server counts as the first, so that a surplus of servers is taken from the
 * others.
 */
export const chooseRoles = (input: ResolveInput): RoleAssignment => {
  const { previous, kept, spec } = input
  if (previous === null || kept === undefined) return withDeferredHandover(input, assignRoles(input))
  const assigned = assignRoles({ ...input, previous: { ...previous, seed: kept } })
  const message = createMessage('finding.stays-for-data', {
    host: hostNameOf(input, kept),
    cluster: spec.cluster,
  })
  return {
    ...withoutLeaving(assigned, kept),
    findings: [...assigned.findings, finding('asks', message, [kept])],
  }
}
