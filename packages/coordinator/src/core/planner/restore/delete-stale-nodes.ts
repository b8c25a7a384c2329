import { type Action, type Rule, createMessage } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp } from '../cluster-state/servers.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { firstServerOf } from '../cluster-state/members.ts'
import { waitForApi } from '../waits/wait.ts'
import { ruleResult } from '../actions/rule-results.ts'

/**
 * Deletes the Nodes of former members that a restored snapshot brought back. A plan can't list them, because
 * they only appear once the restored API is up.
 */
export const deleteStaleNodes: Rule = {
  independent: false,
  decide: (input) => {
    const { staleNodes = [], spec, resolved } = input
    const seed = firstServerOf(input)
    if (seed === undefined || staleNodes.length === 0) return { kind: 'done' }
    if (!isApiUp(input) || !isReachable(input, seed)) return ruleResult([], [waitForApi(seed)])
    const actions = staleNodes.map(({ host, node, role }): Action => {
      const params = {
        cluster: spec.cluster,
        incarnation: resolved.incarnation,
        member: host,
        node,
        role,
      }
      return {
        ...makeAction(['node.delete', seed.id], params, createMessage('why.node.stale', { host: node })),
        change: host,
        authority: {
          kind: 'follow-up',
          after: [{ kind: 'k3s.restore', params: { incarnation: resolved.incarnation } }],
        },
      }
    })
    return ruleResult(actions, [])
  },
}
