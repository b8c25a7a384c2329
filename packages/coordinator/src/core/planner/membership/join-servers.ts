import {
  type Action,
  createMessage,
  isK3sRunning,
  isVotingMember,
  type PlannerInput,
  type Rule,
  type RuleResult,
  type Wait,
} from '@drover/protocol'
import { removeEtcdMemberAction } from './removal.ts'
import { needsRestart, startK3sAction } from '../actions/start-action.ts'
import { restoreRequestOf } from '../requests.ts'
import {
  isApiUp,
  otherNonVoters,
  pickEtcdChangeServer,
  preferredServerOf,
  startedServers,
} from '../cluster-state/servers.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { firstServerOf, type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hostsSkippedByRestore } from '../cluster-state/old-members.ts'
import { missingPrerequisites } from '../host-setup/start-prerequisites.ts'
import { waitEtcdVote, waitForApi, waitForMatchingCa, waitForPrerequisites } from '../waits/wait.ts'
import { waitNodeReadyOrCni } from '../waits/wait-node.ts'
import {
  decideForEachMember,
  type HostDecision,
  ruleResult,
  waitsIn,
  withWaits,
  decideForMember,
} from '../actions/rule-results.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { restartPhaseOf } from '../host-setup/restart-order.ts'
import { hasLostData } from '../cluster-state/host-state.ts'
import { removeWipedMembers } from './remove-wiped-members.ts'
import { makeAction } from '../actions/action.ts'
import { nodeParamsOf } from '../actions/node-actions.ts'
import { awaitsPredecessor } from '../restore/delete-stale-nodes.ts'

/**
 * Builds the action in which a voting server promotes a joining server's etcd learner. It counts as the same
 * change as the joiner's start.
 */
const promoteEtcdLearnerAction = (input: PlannerInput, promoter: Member, joiner: Member): Action => {
  const params = { ...nodeParamsOf(input, joiner), ip: input.resolved.node[joiner.id]?.ip ?? '' }
  return {
    ...makeAction(['etcd.promote', promoter.id], params, createMessage('why.promote', { host: joiner.name })),
    change: joiner.id,
  }
}

/** Has a voting server remove a stuck etcd learner that will never be promoted. */
const removeStuckLearner = (input: PlannerInput, learner: Member): readonly Action[] => {
  const by = pickEtcdChangeServer(input, learner.id)
  if (by === undefined || !isReachable(input, by)) return []
  const why = createMessage('why.etcd.remove.learner', { host: learner.name })
  const removal = removeEtcdMemberAction({ input, leaver: learner, by }, 'learner', why)
  return [{ ...removal, authority: { kind: 'compensation' } }]
}

const start = (input: PlannerInput, server: Member): HostDecision => {
  const missing = missingPrerequisites(input, server)
  return missing === null
    ? startK3sAction(input, server, false)
    : waitForPrerequisites(input, server, missing)
}

/** Promotes a learner once all other members vote. */
const promote = (input: PlannerInput, learner: Member): readonly Action[] => {
  const by = pickEtcdChangeServer(input, learner.id)
  return by === undefined || !isApiUp(input) || otherNonVoters(input, learner.id).length > 0
    ? []
    : [promoteEtcdLearnerAction(input, by, learner)]
}

/** Starts k3s on a joining server and promotes its etcd learner, as a single server change. */
const join = (input: PlannerInput, joiner: Member): RuleResult => {
  const caWait = waitForMatchingCa(input)
  if (caWait !== null) return ruleResult([], [caWait])
  const started = decideForMember(input, joiner, start(input, joiner))
  return started.kind === 'act'
    ? { ...started, actions: [...started.actions, ...promote(input, joiner)] }
    : started
}

/**
 * Picks the next server to join. One whose start was interrupted comes first, because its learner may already
 * exist. Reachable servers come before offline ones, and permanently lost ones are skipped.
 */
const nextJoiner = (input: PlannerInput): Member | undefined => {
  const newcomers = remainingMembersOf(input, 'server').filter(
    (server) =>
      server.membership === 'none' || (server.membership === 'joining' && !isK3sRunning(server.own.k3s)),
  )
  const left = hostsSkippedByRestore(restoreRequestOf(input))
  return (
    newcomers.find(({ membership }) => membership === 'joining') ??
    newcomers.find((server) => isReachable(input, server)) ??
    newcomers.find(({ id }) => !left.has(id))
  )
}

/**
 * Returns the servers whose etcd vote must be waited for. Before a join, every started server must vote and
 * its etcd must not be full. If no join is pending, offline servers aren't waited for, because they would
 * block unrelated work.
 */
const serversAwaitingVote = (input: PlannerInput, joiner: Member | undefined): readonly Member[] =>
  startedServers(input).filter((server) => {
    if (server.membership === 'stopped' || server.id === joiner?.id) return false
    // Don't wait for a server that needs a restart, or the restart would be blocked. The exception is a
    // non-voting server (e.g. an offline one) while a join is pending.
    if (needsRestart(input, server) && (joiner === undefined || server.membership === 'voter')) return false
    return joiner === undefined
      ? remainingMembersOf(input).includes(server) && !isVotingMember(server.own.etcd)
      : server.membership !== 'voter' || server.own.etcd === 'full'
  })

const awaitVotes = (input: PlannerInput, servers: readonly Member[]): RuleResult => {
  const result = decideForEachMember(input, servers, waitEtcdVote)
  const learners = servers.filter(
    ({ membership, own, external }) =>
      membership === 'joining' && (own.etcd === 'learner' || external.listed === 'learner'),
  )
  return ruleResult(
    learners.flatMap((learner) => promote(input, learner)),
    waitsIn(result),
  )
}

const promoteOrJoin = (input: PlannerInput, firstServer: Member): RuleResult => {
  const joiner = nextJoiner(input)
  const nonVoters = serversAwaitingVote(input, joiner)
  if (nonVoters.length > 0) return awaitVotes(input, nonVoters)
  if (joiner === undefined || awaitsPredecessor(input, joiner)) return { kind: 'done' }
  return isApiUp(input)
    ? join(input, joiner)
    : ruleResult([], [waitForApi(preferredServerOf(input, firstServer))])
}

/**
 * Takes the first step that applies: remove a stuck learner, start a stopped server, remove the member of a
 * wiped one, promote, or join.
 */
const nextStep = (input: PlannerInput, firstServer: Member): RuleResult => {
  const lost = remainingMembersOf(input, 'server').find(({ membership }) => membership === 'lost')
  const removal = lost === undefined || !isApiUp(input) ? [] : removeStuckLearner(input, lost)
  if (removal.length > 0) return ruleResult(removal, [])
  const stopped = remainingMembersOf(input, 'server').find(
    (server) =>
      server.membership === 'stopped' && !needsRestart(input, server) && !hasLostData(input, server),
  )
  if (stopped !== undefined) return decideForMember(input, stopped, start(input, stopped))
  return removeWipedMembers(input) ?? promoteOrJoin(input, firstServer)
}

/** Checks k3s as well as the Node, because after a reboot Kubernetes shows the Node's old status for a while. */
const isUp = ({ own: { k3s }, external: { node } }: Member): boolean =>
  k3s?.state !== 'starting' && (node === 'ready' || node === 'cordoned')

/**
 * Returns the waits that don't block the next join: the API, and each online server's Node. An offline
 * server's Node is NotReady anyway.
 */
const waitUp = (input: PlannerInput, firstServer: Member): readonly Wait[] => {
  if (!isApiUp(input)) return [waitForApi(preferredServerOf(input, firstServer))]
  const late = remainingMembersOf(input, 'server').filter(
    (server) =>
      server.membership !== 'none' && server.online.value && !isUp(server) && server.own.etcd === 'voter',
  )
  return waitsIn(decideForEachMember(input, late, (server) => waitNodeReadyOrCni(input, server)))
}

const decide = (input: PlannerInput, firstServer: Member): RuleResult => {
  if (remainingMembersOf(input, 'server').some((server) => restartPhaseOf(input, server) === 'before-joins'))
    return { kind: 'done' }
  return withWaits(nextStep(input, firstServer), waitUp(input, firstServer))
}

/**
 * Joins etcd servers one at a time, in spec order. Each join requires that every member votes and the API is
 * up, but not that the previous server's Node is Ready.
 */
export const joinServers: Rule = {
  independent: false,
  decide: (input) => {
    const firstServer = firstServerOf(input)
    if (firstServer === undefined || !isOnEtcd(input)) return { kind: 'done' }
    const isCreated = firstServer.membership !== 'none' || hasLostData(input, firstServer)
    return isCreated ? decide(input, firstServer) : { kind: 'done' }
  },
}
