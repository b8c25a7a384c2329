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

/** The host that an action takes out of the cluster, or a part of it; null where it takes nothing out. */
const takenBy = ({ kind, host, params }: Action): HostId | null => {
  if (kind === 'k3s.uninstall') return host
  if (kind === 'node.drain' && params.returns === true) return null
  return kind === 'node.drain' || kind === 'node.delete' || kind === 'etcd.remove' ? params.member : null
}

const isLearnerOnly = ({ kind, params }: Action): boolean =>
  kind === 'etcd.remove' && params.only === 'learner'

/** The member of a server that has another address by now, and no data any more. */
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
 * Only a host that the spec no longer means is taken out, a learner that etcd itself lists as one, a member
 * that its host has left behind, or a Node that a restore brought back.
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

/** The members that vote are counted without the one that goes: enough of them have to vote now. */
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

/** What the second reader has against hosts and members that are taken out; a deletion takes them all. */
export const findRemovals = (input: PlanInput, actions: readonly Action[]): readonly Finding[] => {
  if (deletionOf(input) !== undefined) return []
  return [
    ...findUnasked(input, actions),
    ...(datastoreOf(input.spec) === 'etcd' ? findTooFew(input, actions) : []),
  ]
}
