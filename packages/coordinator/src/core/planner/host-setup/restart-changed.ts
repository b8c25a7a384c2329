import type { Action, PlannerInput, Rule, RuleResult, Wait } from '@drover/protocol'
import { isApiUp, preferredServerOf } from '../cluster-state/api-up.ts'
import { isSkippableOfflineAgent } from '../cluster-state/offline-agents.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { otherNonVoters } from '../cluster-state/join-order.ts'
import { type Member, remainingMembersOf, firstServerOf } from '../cluster-state/members.ts'
import { upgradeHealthWaits } from '../upgrade/await-upgraded.ts'
import { agentBatchOf } from '../upgrade/batch.ts'
import { drainBeforeUpgradeAction } from '../upgrade/drain.ts'
import { hasPendingVersionChange } from '../upgrade/is-upgrade.ts'
import { drainOrderOf, isBeingConfigured } from '../cluster-state/orders-in-flight.ts'
import { membersWaitingForWindow, waitWindow } from '../upgrade/maintenance-window.ts'
import { perMember, type HostDecision } from '../actions/per-member.ts'
import { missingPrerequisites } from './start-prerequisites.ts'
import { ruleResult } from '../actions/rule-result.ts'
import { serverToRestartFirst } from './restart-order.ts'
import { needsRestart, startAction } from '../actions/start-action.ts'
import { waitSkippedAgent } from '../waits/wait-skipped-agent.ts'
import { waitApi, waitAgreedCa, waitServerFirst } from '../waits/wait.ts'
import { waitQuorum } from '../waits/wait-quorum.ts'

const restart = (input: PlannerInput, member: Member): HostDecision => {
  const server = member.role === 'agent' ? serverToRestartFirst(input, member) : undefined
  if (server !== undefined) return { wait: waitServerFirst(member, server) }
  const caWait = member.role === 'agent' ? waitAgreedCa(input) : null
  if (caWait !== null) return { wait: caWait }
  const nonVoters = isOnEtcd(input) && member.membership === 'voter' ? otherNonVoters(input, member.id) : []
  return nonVoters.length > 0
    ? { wait: waitQuorum(input, member, { nonVoters, code: 'wait.quorum' }) }
    : { action: drainBeforeUpgradeAction(input, member) ?? startAction(input, member, true) }
}

/** Hosts are drained one at a time, because each takes on the pods of the previous one. */
const limitToOneDrain = (input: PlannerInput, actions: readonly Action[]): readonly Action[] => {
  const drains = actions.filter(({ kind }) => kind === 'node.drain')
  const first =
    drains.find(({ change }) => change !== null && drainOrderOf(input, change) !== undefined) ?? drains[0]
  return actions.filter((action) => action.kind !== 'node.drain' || action === first)
}

/**
 * A non-voting or already drained server restarts first. The etcd leader restarts last, so that there is only
 * one election.
 */
const restartPriorityOf = (input: PlannerInput, { id, membership, heard }: Member): number => {
  if ((isOnEtcd(input) && membership !== 'voter') || heard.drained === true) return 0
  return id === input.view.facts.leader?.value ? 2 : 1
}

/** Picks the server to restart next. */
const nextServer = (input: PlannerInput, due: readonly Member[]): readonly Member[] =>
  due
    .filter(({ role }) => role === 'server')
    .toSorted((a, b) => restartPriorityOf(input, a) - restartPriorityOf(input, b))
    .slice(0, 1)

/** Picks the next batch of agents, plus one of those that are waiting for a server, so that the wait is shown. */
const nextAgents = (input: PlannerInput, due: readonly Member[]): readonly Member[] => {
  const agents = due.filter(({ role }) => role === 'agent')
  const free = agents.filter((agent) => serverToRestartFirst(input, agent) === undefined)
  const waiting = agents.find((agent) => serverToRestartFirst(input, agent) !== undefined)
  return [...agentBatchOf(input, free), ...(waiting === undefined ? [] : [waiting])]
}

/** The members that may restart now, and the waits of the others. */
type DueRestarts = { readonly due: readonly Member[]; readonly waits: readonly Wait[] }

/**
 * An upgrade proceeds only within its window, and while every upgraded host is healthy. Offline agents
 * restart when they are back.
 */
const dueRestarts = (input: PlannerInput): DueRestarts => {
  const all = remainingMembersOf(input).filter(
    (member) => needsRestart(input, member) && missingPrerequisites(input, member) === null,
  )
  const offline = all.filter((member) => isSkippableOfflineAgent(input, member))
  const changed = all.filter((member) => !offline.includes(member))
  const upgradeWaits = upgradeHealthWaits(input, !changed.some(hasPendingVersionChange))
  const waitingForWindow = membersWaitingForWindow(input, changed)
  return {
    due: changed.filter(
      (member) =>
        !waitingForWindow.includes(member) && (upgradeWaits.length === 0 || !hasPendingVersionChange(member)),
    ),
    waits: [
      ...(waitingForWindow.length === 0 ? [] : [waitWindow(input, waitingForWindow)]),
      ...upgradeWaits,
      ...offline.map(waitSkippedAgent),
    ],
  }
}

const decide = (input: PlannerInput): RuleResult => {
  const { due, waits } = dueRestarts(input)
  const servers = nextServer(input, due)
  // A server that is still getting its settings isn't due yet, but it restarts before the agents too.
  const isServersTurn =
    servers.length > 0 || remainingMembersOf(input, 'server').some(({ id }) => isBeingConfigured(input, id))
  const agents = isServersTurn ? [] : nextAgents(input, due)
  const firstServer = firstServerOf(input)
  if (agents.length > 0 && firstServer !== undefined && !isApiUp(input))
    return ruleResult([], [...waits, waitApi(preferredServerOf(input, firstServer))])
  const next = perMember(input, [...servers, ...agents], (member) => restart(input, member))
  return next.kind === 'done'
    ? ruleResult([], waits)
    : ruleResult(next.kind === 'act' ? limitToOneDrain(input, next.actions) : [], [...waits, ...next.waits])
}

/**
 * Restarts k3s where it runs with outdated settings: servers one by one (on etcd, only while all others
 * vote), then agents in batches.
 */
export const restartChanged: Rule = { independent: false, decide }
