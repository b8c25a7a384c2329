import { type Action, createMessage, type PlannerInput, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp } from '../cluster-state/servers.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { firstServerOf, type Member, membersOf } from '../cluster-state/members.ts'
import { nodeNameOf } from '../cluster-state/names.ts'
import { hasStartOrder } from '../cluster-state/orders-in-flight.ts'
import { waitForApi } from '../waits/wait.ts'
import { ruleResult, collectDecisions } from '../actions/rule-results.ts'
import { recoveryRequestOf, restoreRequestOf } from '../requests.ts'

type OldNode = NonNullable<PlannerInput['staleNodes']>[number]

const isUnstarted = (input: PlannerInput, { id, own: { k3s } }: Member): boolean =>
  (k3s === null || (k3s.state === 'stopped' && !k3s.wasActive)) && !hasStartOrder(input, id)

const sharesPlace = (input: PlannerInput, a: Member, b: Member): boolean =>
  nodeNameOf(input, a.id) === nodeNameOf(input, b.id) ||
  input.resolved.node[a.id]?.ip === input.resolved.node[b.id]?.ip

/** k3s refuses a new password for a Node that exists. The first server checks its own locally. */
const hasNodeFromBeforeReinstall = (input: PlannerInput, member: Member): boolean =>
  restoreRequestOf(input) !== undefined &&
  recoveryRequestOf(input)?.params.reinstalled.some(({ id }) => id === member.id) === true &&
  member.id !== input.resolved.seed &&
  member.external.node !== 'absent' &&
  isUnstarted(input, member)

const isRemovingMember = ({ open }: PlannerInput): boolean =>
  open.some(({ kind }) => kind === 'node.delete' || kind === 'etcd.remove')

/** True for a new member that must not start yet, because a lost host still has its name or its address. */
export const awaitsPredecessor = (input: PlannerInput, member: Member): boolean => {
  const { lost } = input.resolved
  if (hasNodeFromBeforeReinstall(input, member)) return true
  if (lost === undefined || !isUnstarted(input, member)) return false
  return (
    isRemovingMember(input) ||
    membersOf(input).some((other) => Object.hasOwn(lost, other.id) && sharesPlace(input, other, member))
  )
}

/** Returns the Nodes that a restored snapshot has brought back for machines that no longer exist. */
export const oldNodesOf = (input: PlannerInput): readonly OldNode[] => [
  ...(input.staleNodes ?? []),
  ...membersOf(input)
    .filter((member) => hasNodeFromBeforeReinstall(input, member))
    .map(({ id, role }) => ({ host: id, node: nodeNameOf(input, id), role })),
]

const deleteNode = ({ spec, resolved }: PlannerInput, { host, node, role }: OldNode): Action => {
  const { incarnation, seed, roles } = resolved
  const params = { cluster: spec.cluster, incarnation, member: host, node, role, longhorn: true as const }
  const why = createMessage(roles[host] === undefined ? 'why.node.stale' : 'why.node.reinstalled', {
    host: node,
  })
  return {
    ...makeAction(['node.delete', seed], params, why),
    change: roles[host] === undefined ? host : null,
    authority: { kind: 'follow-up', after: [{ kind: 'k3s.restore', params: { incarnation } }] },
  }
}

/**
 * Deletes the Nodes that a restored snapshot brought back, before any host joins under one of their names. A
 * plan can't list them, because they only appear once the restored API is up.
 */
export const deleteStaleNodes: Rule = {
  independent: false,
  decide: (input) => {
    const nodes = oldNodesOf(input)
    const seed = firstServerOf(input)
    if (seed === undefined || nodes.length === 0) return { kind: 'done' }
    const areReported = nodes.every(
      ({ host }) =>
        input.view.hosts[host]?.external.node !== undefined || input.resolved.roles[host] === undefined,
    )
    if (!isApiUp(input) || !isReachable(input, seed) || !areReported)
      return ruleResult([], [waitForApi(seed)])
    return collectDecisions(nodes.map((node) => deleteNode(input, node)))
  },
}
