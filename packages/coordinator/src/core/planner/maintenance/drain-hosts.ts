import { createMessage, type PlannerInput, type RequestParams, type RuleResult } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { mergeResults, ruleResult } from '../actions/rule-results.ts'
import type { Member } from '../cluster-state/members.ts'
import { evictPods, hasNodeOrder, needsEviction, onKubectlServer, serverWaits } from './node-steps.ts'
import { requestedMembers } from './request.ts'
import { nodeParamsOf } from '../actions/node-actions.ts'

const keepCordoned = (input: PlannerInput, member: Member): RuleResult =>
  onKubectlServer(input, member, (server) =>
    makeAction(
      ['node.cordon', server],
      nodeParamsOf(input, member),
      createMessage('why.drain.requested', { host: member.name }),
    ),
  )

const isCordoned = ({ node, hidesCordon }: Member['external']): boolean =>
  node === 'cordoned' || (node === 'notReady' && hidesCordon === true)

const staysCordoned = ({ external }: Member): boolean =>
  external.node === 'absent' || (isCordoned(external) && external.drained !== true)

/**
 * Drains the hosts one at a time. Their cordons become permanent only at the end, so a run that stops earlier
 * leaves none behind.
 */
export const drainHosts = (input: PlannerInput, { hosts, voters }: RequestParams<'drain'>): RuleResult => {
  const members = requestedMembers(input, hosts)
  if (members.some((member) => hasNodeOrder(input, member))) return { kind: 'done' }
  const next = members.find(needsEviction)
  if (next === undefined)
    return mergeResults(members.filter((one) => !staysCordoned(one)).map((one) => keepCordoned(input, one)))
  const waits = serverWaits(input, voters, next)
  return waits.length > 0 ? ruleResult([], waits) : evictPods(input, next, 'why.drain.requested')
}

const uncordon = (input: PlannerInput, member: Member): RuleResult =>
  onKubectlServer(input, member, (server) =>
    makeAction(
      ['node.uncordon', server],
      { ...nodeParamsOf(input, member), always: true },
      createMessage('why.uncordon.requested', { host: member.name }),
    ),
  )

/** Uncordons the hosts' Nodes, whoever cordoned them. */
export const uncordonHosts = (input: PlannerInput, { hosts }: RequestParams<'uncordon'>): RuleResult =>
  mergeResults(
    requestedMembers(input, hosts)
      .filter(({ external }) => external.node === undefined || isCordoned(external))
      .filter((member) => !hasNodeOrder(input, member))
      .map((member) => uncordon(input, member)),
  )
