// What reboots and drains share: evicting pods, uncordoning, and the waits before both.
import {
  type Action,
  createMessage,
  type HostId,
  type MessageCode,
  type PlannerInput,
  type RuleResult,
  type Wait,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { forceDrainParams } from '../actions/force-drain.ts'
import { ruleResult } from '../actions/rule-result.ts'
import { isApiUp, preferredServerOf } from '../cluster-state/api-up.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { firstServerOf, type Member, membersOf } from '../cluster-state/members.ts'
import { kubectlServerFor, nodeParamsOf } from '../upgrade/drain.ts'
import { waitEtcdVote, waitForApi, waitIfUnreachable } from '../waits/wait.ts'

/** True while a step that drains, cordons or uncordons the host's Node is in flight. */
export const hasNodeOrder = ({ open }: PlannerInput, { id }: Pick<Member, 'id'>): boolean =>
  open.some(
    ({ kind, params }) =>
      (kind === 'node.drain' || kind === 'node.cordon' || kind === 'node.uncordon') && params.member === id,
  )

/**
 * True if the host's pods have yet to be evicted. A cordon alone doesn't prove that they are gone, and a Node
 * that someone has uncordoned since its drain is drained again. Pods can't end on a Node that isn't Ready.
 */
export const needsEviction = ({ evicts, external }: Member & { readonly evicts: boolean }): boolean =>
  evicts &&
  external.node !== 'notReady' &&
  external.node !== 'absent' &&
  (external.node !== 'cordoned' || external.evicted !== true)

/** Waits for the API, as a server shows it. */
export const apiWaits = (input: PlannerInput): readonly Wait[] => {
  const firstServer = firstServerOf(input)
  return firstServer === undefined ? [] : [waitForApi(preferredServerOf(input, firstServer))]
}

/** Builds a step that a server runs for a member's Node, or waits until a server can. */
export const onKubectlServer = (
  input: PlannerInput,
  member: Member,
  build: (server: HostId) => Action,
): RuleResult => {
  const server = isApiUp(input) && member.external.node !== undefined && kubectlServerFor(input, member)
  return server ? ruleResult([build(server.id)], []) : ruleResult([], apiWaits(input))
}

/** Drains a Node. Unless it was cordoned before, it gets the label by which Drover uncordons it later. */
export const evictPods = (input: PlannerInput, member: Member, why: MessageCode): RuleResult =>
  onKubectlServer(input, member, (server) => ({
    ...makeAction(
      ['node.drain', server],
      { ...nodeParamsOf(input, member), returns: true, ...forceDrainParams(input, member) },
      createMessage(why, { host: member.name }),
    ),
    change: member.id,
  }))

/** Uncordons a Node that has Drover's drain label. */
export const undoDrain = (input: PlannerInput, member: Member, why: MessageCode): RuleResult =>
  onKubectlServer(input, member, (server) => ({
    ...makeAction(
      ['node.uncordon', server],
      nodeParamsOf(input, member),
      createMessage(why, { host: member.name }),
    ),
    authority: { kind: 'undo' },
  }))

/** Waits for those of the given servers that aren't up, apart from the host whose turn it is. */
export const serverWaits = (input: PlannerInput, servers: readonly HostId[], next: Member): readonly Wait[] =>
  membersOf(input, 'server')
    .filter(({ id, membership }) => id !== next.id && servers.includes(id) && membership !== 'voter')
    .map(
      (server) => waitIfUnreachable(input, server) ?? (isOnEtcd(input) ? waitEtcdVote : waitForApi)(server),
    )

export const mergeResults = (results: readonly RuleResult[]): RuleResult =>
  ruleResult(
    results.flatMap((result) => (result.kind === 'act' ? result.actions : [])),
    results.flatMap((result) => (result.kind === 'done' ? [] : result.waits)),
  )
