import { type Action, createMessage, type PlannerInput, type RequestOfKind } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import type { Member } from '../cluster-state/members.ts'
import { hasSnapshot } from '../requests.ts'

/**
 * True while the host that a cluster is restored onto has anything left of its k3s agent. An interrupted
 * uninstall leaves the claim, which still names the lost first server.
 */
export const isStillAgent = (
  { id, own: { k3s, claim } }: Member,
  { params }: RequestOfKind<'restore'>,
): boolean =>
  k3s === null ? params.onto === id && claim !== null && claim.seed !== id : k3s.role === 'agent'

/**
 * Returns the next step that frees a k3s agent's host for the server. It is uninstalled as in a role change,
 * but only once it has the backup. There is no API to drain it, and its Node comes back with the snapshot.
 */
export const takeDownAgentAction = (
  input: PlannerInput,
  member: Member,
  request: RequestOfKind<'restore'>,
): Action => {
  const { id, name: host } = member
  const { fetch } = request.params
  if (fetch !== undefined && !hasSnapshot(input, member, fetch.name))
    return makeAction(
      ['snapshot.fetch', id],
      { snapshot: fetch, request: request.id, onAgent: true },
      createMessage('why.snapshot.fetch.agent', { host }),
    )
  return makeAction(
    ['k3s.uninstall', id],
    { role: 'agent', cluster: input.spec.cluster, rejoins: true, keepsBinary: true },
    createMessage('why.restore-onto', { host }),
  )
}
