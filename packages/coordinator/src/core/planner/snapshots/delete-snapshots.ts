import { createMessage, type PlannerInput, type RequestOfKind, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'
import { hasSnapshot, openRequestsOf } from '../requests.ts'

type Deletion = RequestOfKind<'delete-snapshot'>

/**
 * True if the deletion applies to this host: either the request names it, whether or not it reports the
 * snapshot, or the request names no host and this one has the snapshot.
 */
const appliesTo = (input: PlannerInput, member: Member, { params: { snapshot, host } }: Deletion): boolean =>
  host === undefined ? hasSnapshot(input, member, snapshot) : host === member.id

const isDeleted = (input: PlannerInput, { params: { snapshot, host } }: Deletion): boolean =>
  membersOf(input).every(
    (member) => (host ?? member.id) !== member.id || !hasSnapshot(input, member, snapshot),
  )

/** Deletes one snapshot per host at a time, because each deletion must check whether it is the last good one. */
const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const request = openRequestsOf(input, 'delete-snapshot').find(
    (one) => !isDeleted(input, one) && appliesTo(input, member, one),
  )
  if (request === undefined) return null
  const params = { name: request.params.snapshot, cluster: input.spec.cluster }
  return makeAction(
    ['snapshot.delete', member.id],
    params,
    createMessage('why.snapshot.delete', { who: request.askedBy }),
  )
}

/** Serves user requests to delete snapshots. */
export const deleteSnapshots: Rule = perMemberRule(membersOf, decideHost)
