import {
  type Action,
  type PlanInput,
  RequestIdSchema,
  type RequestOf,
  type Rule,
  say,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import type { Member } from '../servers/members.ts'
import { perMember } from './per-member.ts'
import { deletionOf, toUnguard, toUninstall } from '../requests.ts'
import { inDeletion } from '../waits/wait.ts'
import { unguard } from './remove-firewall.ts'

const leave = (input: PlanInput, member: Member, request: RequestOf<'delete-cluster'>): Action => {
  const params = {
    role: member.role,
    cluster: input.spec.cluster,
    request: RequestIdSchema.parse(request.id),
  }
  return request.params.release === true
    ? makeAction(['k3s.release', member.id], params, say('why.release', { who: request.askedBy }))
    : makeAction(['k3s.uninstall', member.id], params, say('why.delete', { who: request.askedBy }))
}

/**
 * Uninstalls k3s from all agents and then from the servers, removing each host's firewall after its k3s. All
 * other rules are suspended meanwhile. If the cluster is only released, k3s stays.
 */
export const serveDeleteCluster: Rule = {
  independent: false,
  decide: (input) => {
    const request = deletionOf(input)
    if (request === undefined) return { kind: 'done' }
    const isReleased = request.params.release === true
    const left = toUninstall(input, request)
    const agents = left.filter((member) => member.role === 'agent')
    const bare = toUnguard(input, request)
    const result = perMember(input, [...(agents.length > 0 ? agents : left), ...bare], (member) =>
      bare.includes(member)
        ? unguard(member, isReleased ? 'why.firewall.released' : 'why.firewall.gone')
        : { action: leave(input, member, request) },
    )
    return result.kind === 'done' ? result : { ...result, waits: result.waits.map(inDeletion) }
  },
}
