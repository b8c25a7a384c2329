import {
  type Action,
  type PlannerInput,
  RequestIdSchema,
  type RequestOfKind,
  type Rule,
  createMessage,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import type { Member } from '../cluster-state/members.ts'
import { decideForEachMember } from '../actions/rule-results.ts'
import { deletionRequestOf, membersWithLeftoverFirewall, membersToUninstall } from '../requests.ts'
import { asClusterDeletionWait } from '../waits/wait.ts'
import { decideFirewallRemoval } from '../firewall/remove-firewall.ts'

const removalAction = (
  input: PlannerInput,
  member: Member,
  request: RequestOfKind<'delete-cluster'>,
): Action => {
  const params = {
    role: member.role,
    cluster: input.spec.cluster,
    request: RequestIdSchema.parse(request.id),
  }
  return request.params.release === true
    ? makeAction(['k3s.release', member.id], params, createMessage('why.release', { who: request.askedBy }))
    : makeAction(['k3s.uninstall', member.id], params, createMessage('why.delete', { who: request.askedBy }))
}

/**
 * Uninstalls k3s from all agents and then from the servers, removing each host's firewall after its k3s. All
 * other rules are suspended meanwhile. With `release`, Drover only stops managing the cluster, and k3s stays,
 * and so does the firewall that guards it.
 */
export const deleteClusterRule: Rule = {
  independent: false,
  decide: (input) => {
    const request = deletionRequestOf(input)
    if (request === undefined) return { kind: 'done' }
    const installed = membersToUninstall(input, request)
    const agents = installed.filter((member) => member.role === 'agent')
    const firewallOnly = request.params.release === true ? [] : membersWithLeftoverFirewall(input, request)
    const result = decideForEachMember(
      input,
      [...(agents.length > 0 ? agents : installed), ...firewallOnly],
      (member) =>
        firewallOnly.includes(member)
          ? decideFirewallRemoval(member, 'why.firewall.gone')
          : removalAction(input, member, request),
    )
    return result.kind === 'done' ? result : { ...result, waits: result.waits.map(asClusterDeletionWait) }
  },
}
