import { type Action, type PlannerInput, createMessage } from '@drover/protocol'
import { nodeNameOf } from '../cluster-state/name-of.ts'
import { makeAction } from '../actions/action.ts'
import type { Member } from '../cluster-state/members.ts'

/**
 * Builds the action in which a voting server promotes a joining server's etcd learner. It counts as the same
 * change as the joiner's start.
 */
export const promoteEtcdLearnerAction = (input: PlannerInput, promoter: Member, joiner: Member): Action => {
  const { spec, settled: resolved } = input
  const params = {
    cluster: spec.cluster,
    incarnation: resolved.incarnation,
    member: joiner.id,
    node: nodeNameOf(input, joiner.id),
    ip: resolved.node[joiner.id]?.ip ?? '',
  }
  return {
    ...makeAction(['etcd.promote', promoter.id], params, createMessage('why.promote', { host: joiner.name })),
    change: joiner.id,
  }
}
