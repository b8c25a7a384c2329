import { type Action, NameSchema, type PlanInput, say } from '@drover/protocol'
import { makeAction } from './action.ts'
import type { Member } from '../servers/members.ts'

/**
 * Builds the action in which a voting server promotes a joining server's etcd learner. It counts as the same
 * change as the joiner's start.
 */
export const promoteAction = (input: PlanInput, promoter: Member, joiner: Member): Action => {
  const { spec, settled } = input
  const params = {
    cluster: spec.cluster,
    incarnation: settled.incarnation,
    member: joiner.id,
    node: NameSchema.parse(joiner.name),
    ip: settled.node[joiner.id]?.ip ?? '',
  }
  return {
    ...makeAction(['etcd.promote', promoter.id], params, say('why.promote', { host: joiner.name })),
    change: joiner.id,
  }
}
