import {
  type Action,
  datastoreOf,
  type Finding,
  type HostId,
  type PlanInput,
  quorumOf,
  say,
} from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { deletionOf, restoreOf } from '../requests.ts'
import { membersOf } from '../servers/members.ts'
import { nameOf } from '../servers/name-of.ts'

/** Returns the host that an action removes from the cluster, fully or in part. Null for other actions. */
const takenBy = ({ kind, host, params }: Action): HostId | null => {
  if (kind === 'k3s.uninstall') return host
  if (kind === 'node.drain' && params.returns === true) return null
  return kind === 'node.drain' || kind === 'node.delete' || kind === 'etcd.remove' ? params.member : null
}

const isLearnerOnly = ({ kind, params }: Action): boolean =>
  kind === 'etcd.remove' && params.only === 'learner'

/** True for the etcd member of a server that now has another address and no data. */
const isLeftBehind = ({ settled, view }: PlanInput, { kind, params }: Action): boolean =>
  kind === 'etcd.remove' &&
  params.ip !== settled.node[params.member]?.ip &&
  view.hosts[params.member]?.own.k3s?.wasActive === false

/** The Node of a host without a role, while a restore is open. */
const isStaleNode = (input: PlanInput, { kind, params }: Action): boolean =>
  kind === 'node.delete' &&
  restoreOf(input) !== undefined &&
  membersOf(input).every(({ id, name }) => id !== params.member && name !== params.node)

/**
 * Only these may be removed: a host that left the spec, a member that etcd lists as a learner, a member at a
 * host's old address, and a Node that a restore brought back.
 */
const findUnasked = (input: PlanInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap((action) => {
    const taken = takenBy(action)
    if (taken === null || input.settled.leaving?.includes(taken) === true || isLeftBehind(input, action))
      return []
    if (isStaleNode(input, action)) return []
    if (isLearnerOnly(action) && input.view.hosts[taken]?.heard.listed === 'learner') return []
    return [finding('fatal', say('finding.unasked-removal', { host: nameOf(input, taken) }), [taken])]
  })

/** After a removal, enough of the remaining members must be voting to form a quorum. */
const findTooFew = (input: PlanInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap((action) => {
    const taken = takenBy(action)
    const takesMember =
      (action.kind === 'etcd.remove' && !isLearnerOnly(action)) ||
      (action.kind === 'node.delete' && taken !== null && input.settled.roles[taken] === 'server')
    if (taken === null || !takesMember) return []
    const others = membersOf(input, 'server').filter(
      ({ id, heard, membership }) => id !== taken && (heard.listed === 'voter' || membership === 'voter'),
    )
    const left = others.filter(({ membership }) => membership === 'voter').length
    const quorum = quorumOf(others.length)
    return left >= quorum
      ? []
      : [
          finding(
            'fatal',
            say('finding.removal-quorum', {
              host: nameOf(input, taken),
              left,
              voters: others.length,
              quorum,
            }),
            [taken],
          ),
        ]
  })

/** Checks the invariants for removing hosts and etcd members. A cluster deletion is exempt. */
export const findRemovals = (input: PlanInput, actions: readonly Action[]): readonly Finding[] => {
  if (deletionOf(input) !== undefined) return []
  return [
    ...findUnasked(input, actions),
    ...(datastoreOf(input.spec) === 'etcd' ? findTooFew(input, actions) : []),
  ]
}
