import { type Action, type PlannerInput, type Rule, type RuleResult, createMessage } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import type { Member } from '../cluster-state/members.ts'
import {
  unreachableOldMembersOf,
  hasRestoredClusterStarted,
  preRestoreMembersOf,
} from '../cluster-state/old-members.ts'
import { isSnapshotRestored, restoreRequestOf } from '../requests.ts'
import { ruleResult, collectDecisions } from '../actions/rule-results.ts'
import { waitForPreRestoreMembers } from './unreachable-members.ts'
import { pickEtcdChangeServer } from '../cluster-state/servers.ts'
import { nodeParamsOf } from '../actions/node-actions.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { mustStopPods, preRestoreAgentsOf } from '../cluster-state/old-pods.ts'
import { stopPodsAction } from './stop-old-pods.ts'

const setAside = (input: PlannerInput, server: Member): Action => {
  const { id, name } = server
  const { incarnation, seed } = input.resolved
  const action = makeAction(
    ['k3s.set-aside', id],
    {
      cluster: input.spec.cluster,
      incarnation,
      seed,
      ...(mustStopPods(input, server) ? { stopsPods: true } : {}),
    },
    createMessage(hasRestoredClusterStarted(input) ? 'why.set-aside.late' : 'why.set-aside', {
      host: name,
      incarnation,
    }),
  )
  // Until the restored first server starts, count the action as a change to that server. All old members can
  // then stop together despite the one-server-at-a-time limit.
  return hasRestoredClusterStarted(input) ? action : { ...action, change: seed }
}

/**
 * The restored cluster lists a server with old data if its disk was reverted after it had joined. k3s can't
 * join again while that member exists.
 */
const clearLateServer = (input: PlannerInput, server: Member): Action => {
  const by = server.external.listed === 'voter' ? pickEtcdChangeServer(input, server.id) : undefined
  if (by === undefined) return setAside(input, server)
  const { incarnation, node } = input.resolved
  const params = { ...nodeParamsOf(input, server), ip: node[server.id]?.ip ?? '', only: 'any' } as const
  const why = createMessage('why.set-aside.late', { host: server.name, incarnation })
  return { ...makeAction(['etcd.remove', by.id], params, why), change: server.id }
}

/**
 * Agents stop before the restored cluster starts, so that no old controller acts on it, and no pod of the
 * snapshot starts beside one that still has its volume. An agent that fails to stop doesn't keep the API
 * down.
 */
const agentStops = (input: PlannerInput): readonly Action[] =>
  preRestoreAgentsOf(input)
    .filter((agent) => isReachable(input, agent))
    .map((agent) => stopPodsAction(input, agent))
    .filter(({ key }) => (input.tried?.[key]?.said ?? null) === null)

const decide = (input: PlannerInput): RuleResult => {
  const reachable = preRestoreMembersOf(input).filter((server) => isReachable(input, server))
  if (hasRestoredClusterStarted(input))
    return collectDecisions(reachable.slice(0, 1).map((server) => clearLateServer(input, server)))
  const request = restoreRequestOf(input)
  return ruleResult(
    [...reachable.map((server) => setAside(input, server)), ...agentStops(input)],
    request === undefined ? [] : waitForPreRestoreMembers(unreachableOldMembersOf(input, request)),
  )
}

/**
 * Stops k3s and moves its pre-restore data aside on all reachable servers before the restored first server
 * starts, so that two clusters never run at once. A server that returns later is treated the same way and
 * then joins.
 */
export const stopPreRestoreMembers: Rule = {
  independent: false,
  decide: (input) => (isSnapshotRestored(input) ? decide(input) : { kind: 'done' }),
}
