// What reboots and drains share: evicting pods, uncordoning, and the waits before both.
import type { Action, HostId, MessageCode, PlannerInput, RuleResult, Wait } from '@drover/protocol'
import { ruleResult } from '../actions/rule-results.ts'
import { isApiUp, preferredServerOf } from '../cluster-state/servers.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { firstServerOf, type Member, membersOf } from '../cluster-state/members.ts'
import { kubectlServerFor } from '../upgrade/drain.ts'
import { waitEtcdVote, waitForApi, waitIfUnreachable } from '../waits/wait.ts'
import { temporaryDrainAction, undoDrainAction } from '../actions/node-actions.ts'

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

/** Waits until the preferred server reports that the API is up. */
const apiWaits = (input: PlannerInput): readonly Wait[] => {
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

/** Drains a Node until `undoDrain`, or waits until a server can. */
export const evictPods = (input: PlannerInput, member: Member, why: MessageCode): RuleResult =>
  onKubectlServer(input, member, (by) => temporaryDrainAction(input, member, { by, why }))

/** Uncordons a Node that has Drover's drain label. */
export const undoDrain = (input: PlannerInput, member: Member, why: MessageCode): RuleResult =>
  onKubectlServer(input, member, (by) => undoDrainAction(input, member, { by, why }))

/** Waits for those of the given servers that aren't up, apart from the host whose turn it is. */
export const serverWaits = (input: PlannerInput, servers: readonly HostId[], next: Member): readonly Wait[] =>
  membersOf(input, 'server')
    .filter(({ id, membership }) => id !== next.id && servers.includes(id) && membership !== 'voter')
    .map(
      (server) => waitIfUnreachable(input, server) ?? (isOnEtcd(input) ? waitEtcdVote : waitForApi)(server),
    )
