import {
  type Action,
  createMessage,
  datastoreOf,
  type Finding,
  type HostId,
  isK3sRunning,
  type PlannerInput,
  quorumOf,
} from '@drover/protocol'
import { deletionRequestOf, recoveryRequestOf, restoreRequestOf } from '../requests.ts'
import { membersOf } from '../cluster-state/members.ts'
import { nodeNameOf } from '../cluster-state/names.ts'
import { hasLostData, incarnationOf } from '../cluster-state/host-state.ts'
import { violation } from '../finding.ts'

/** Returns the host that an action removes from the cluster, fully or in part. Null for other actions. */
const removedBy = ({ kind, host, params }: Action): HostId | null => {
  if (kind === 'k3s.uninstall') return host
  if (kind === 'node.drain' && params.returns === true) return null
  return kind === 'node.drain' || kind === 'node.delete' || kind === 'etcd.remove' ? params.member : null
}

const isLearnerOnly = ({ kind, params }: Action): boolean =>
  kind === 'etcd.remove' && params.only === 'learner'

/** True if the action removes the etcd member at a server's old address, and that server no longer has data. */
const isMemberAtOldAddress = ({ resolved, view }: PlannerInput, { kind, params }: Action): boolean =>
  kind === 'etcd.remove' &&
  params.ip !== resolved.node[params.member]?.ip &&
  view.hosts[params.member]?.own.k3s?.wasActive === false

/** True if the action deletes, during a restore, a Node that belongs to none of the cluster's current hosts. */
const isStaleNode = (input: PlannerInput, { kind, params }: Action): boolean =>
  kind === 'node.delete' &&
  restoreRequestOf(input) !== undefined &&
  membersOf(input).every(({ id }) => id !== params.member && nodeNameOf(input, id) !== params.node)

/**
 * True if the action deletes, during a restore, the snapshot's Node of a reinstalled host that has yet to
 * start.
 */
const isOfReinstalledHost = (input: PlannerInput, { kind, params }: Action): boolean =>
  kind === 'node.delete' &&
  restoreRequestOf(input) !== undefined &&
  recoveryRequestOf(input)?.params.reinstalled.some(({ id }) => id === params.member) === true &&
  input.view.hosts[params.member]?.own.k3s?.wasActive !== true

/**
 * True if the action uninstalls the k3s agent that a cluster is restored onto, and that host has the
 * snapshot.
 */
const makesRoomForRestore = (input: PlannerInput, { kind, host, params }: Action): boolean => {
  const request = restoreRequestOf(input)
  if (kind !== 'k3s.uninstall' || request === undefined || host !== input.resolved.seed) return false
  const own = input.view.hosts[host]?.own
  return (
    params.rejoins === true &&
    own?.k3s?.role !== 'server' &&
    own?.snapshots[request.params.snapshot] !== undefined
  )
}

/** True if the action removes the etcd member or Node of a server that has lost its data and is stopped. */
const isOfWipedServer = (input: PlannerInput, { kind, params }: Action): boolean => {
  if (kind !== 'etcd.remove' && kind !== 'node.delete') return false
  const server = membersOf(input, 'server').find(({ id }) => id === params.member)
  return server !== undefined && hasLostData(input, server) && !isK3sRunning(server.own.k3s)
}

/**
 * True if the action removes, from a restored cluster, the member of a server whose data predates the
 * restore.
 */
const isOfRevertedServer = ({ resolved, view }: PlannerInput, { kind, host, params }: Action): boolean =>
  kind === 'etcd.remove' &&
  incarnationOf(view.hosts[host]) === resolved.incarnation &&
  (view.hosts[params.member]?.own.claim?.incarnation ?? resolved.incarnation) < resolved.incarnation

/**
 * Only these may be removed: a host that left the spec, a member that etcd lists as a learner, a member at a
 * host's old address, the member and Node of a wiped server, the member of a reverted one, a Node that a
 * restore brought back, and the k3s agent that a cluster is restored onto.
 */
const checkRemovalsRequested = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap((action) => {
    const removed = removedBy(action)
    if (
      removed === null ||
      input.resolved.leaving?.includes(removed) === true ||
      isMemberAtOldAddress(input, action)
    )
      return []
    if (
      [isStaleNode, isOfReinstalledHost, isOfWipedServer, isOfRevertedServer, makesRoomForRestore].some(
        (is) => is(input, action),
      )
    )
      return []
    if (isLearnerOnly(action) && input.view.hosts[removed]?.external.listed === 'learner') return []
    return [violation(input, removed, createMessage('finding.unasked-removal'))]
  })

/** After a removal, enough of the remaining members must be voting to form a quorum. */
const checkQuorumAfterRemoval = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap((action) => {
    const removed = removedBy(action)
    const removesMember =
      (action.kind === 'etcd.remove' && !isLearnerOnly(action)) ||
      (action.kind === 'node.delete' && removed !== null && input.resolved.roles[removed] === 'server')
    if (removed === null || !removesMember) return []
    const others = membersOf(input, 'server').filter(
      ({ id, external, membership }) =>
        id !== removed && (external.listed === 'voter' || membership === 'voter'),
    )
    const left = others.filter(({ membership }) => membership === 'voter').length
    const quorum = quorumOf(others.length)
    return left >= quorum
      ? []
      : [
          violation(
            input,
            removed,
            createMessage('finding.removal-quorum', { left, voters: others.length, quorum }),
          ),
        ]
  })

/** Checks the invariants for removing hosts and etcd members. A cluster deletion is exempt. */
export const checkRemovalInvariants = (
  input: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] => {
  if (deletionRequestOf(input) !== undefined) return []
  return [
    ...checkRemovalsRequested(input, actions),
    ...(datastoreOf(input.spec) === 'etcd' ? checkQuorumAfterRemoval(input, actions) : []),
  ]
}
