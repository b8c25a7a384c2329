// This module decides the order of all k3s restarts, for the planner rules that start, join and restart
// hosts.
import { canDowngradeInPlace, compareK3sVersions, type PlannerInput, type Wait } from '@drover/protocol'
import { certificateRotation } from '../desired-state/rotation.ts'
import { isSkippableOfflineAgent, type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hasDesiredConfig } from '../desired-state/host-status.ts'
import { hasOutdatedSharedSettings, needsRestart } from '../actions/start-action.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { isPreRestoreMember } from '../cluster-state/old-members.ts'
import { isBeingConfigured } from '../cluster-state/orders-in-flight.ts'
import { upgradeHealthWaits } from '../upgrade/await-upgraded.ts'
import { agentRestartBatchOf } from '../upgrade/batch.ts'
import { hasPendingUpgrade, hasPendingVersionChange } from '../cluster-state/host-state.ts'
import { isRestartRepair } from '../cluster-state/restart-reason.ts'
import { membersWaitingForWindow, waitForMaintenanceWindow } from '../upgrade/maintenance-window.ts'
import { skippedAgentWait } from '../waits/wait-skipped-agent.ts'
import { waitForMatchingCa } from '../waits/wait.ts'
import { missingPrerequisites } from './start-prerequisites.ts'

/** A server that has missed a restore or a move serves no agent until it has joined again. */
const currentServersOf = (input: PlannerInput): readonly Member[] =>
  remainingMembersOf(input, 'server').filter((server) => !isPreRestoreMember(input, server))

/** True if the agent is about to run a newer k3s version than the server. */
const isOlder = (server: Member, agent: Member): boolean => {
  const runs = server.own.k3s?.runs
  const next = agent.own.binary?.version
  return runs !== undefined && next !== undefined && compareK3sVersions(next, runs) > 0
}

const waitsForWindow = (input: PlannerInput, server: Member): boolean =>
  membersWaitingForWindow(input, [server]).length > 0

/** True if a server isn't yet running with the settings that agents inherit from it. */
const isLagging = (input: PlannerInput, server: Member): boolean => {
  if (input.resolved.shared === undefined) return false
  if (!hasDesiredConfig(input, server)) return true
  const onlyAwaitsRenewal = !hasPendingUpgrade(server) && waitsForWindow(input, server)
  return needsRestart(input, server) && !onlyAwaitsRenewal
}

/**
 * Returns a server that must renew its certificates before the agent does, even if its k3s is still starting.
 * An agent that can't wait for the maintenance window doesn't wait for a server that does.
 */
const serverToRenewFirst = (input: PlannerInput, agent: Member): Member | undefined =>
  certificateRotation.isBehind(input, agent)
    ? currentServersOf(input).find(
        (server) => certificateRotation.isBehind(input, server) && !waitsForWindow(input, server),
      )
    : undefined

/**
 * Returns the server that must restart before an agent starts. A kubelet may not be newer than its API
 * servers, and settings that agents inherit must be active on the servers first.
 */
export const serverToRestartFirst = (input: PlannerInput, agent: Member): Member | undefined =>
  serverToRenewFirst(input, agent) ?? serverToUpdateFirst(input, agent)

const isOutOfService = (input: PlannerInput, agent: Member): boolean =>
  agent.external.isMoving === true || agent.own.k3s?.wasActive !== true || isRestartRepair(input, agent)

const serverToUpdateFirst = (input: PlannerInput, agent: Member): Member | undefined => {
  const { k3s, binary } = agent.own
  const isSame = (k3s?.runs ?? binary?.version) === binary?.version
  if (k3s?.wasActive === true && isSame && !hasOutdatedSharedSettings(input, agent)) return undefined
  return currentServersOf(input)
    .filter(({ own }) => own.k3s?.wasActive === true)
    .filter((server) => !(isOutOfService(input, agent) && acceptsNewerAgent(input, server)))
    .find((server) => (input.upkeepHosts === undefined && isOlder(server, agent)) || isLagging(input, server))
}

const runsCompatibleVersion = (input: PlannerInput, { own: { k3s } }: Member): boolean =>
  k3s?.runs !== undefined &&
  canDowngradeInPlace({ from: input.spec.k3s.version, to: k3s.runs }, isOnEtcd(input))

/**
 * True if an agent that is out of service may start before this server is upgraded, because that upgrade is
 * held up, perhaps for days. Kubernetes allows a kubelet a newer patch release, but no newer minor version.
 */
const acceptsNewerAgent = (input: PlannerInput, server: Member): boolean =>
  runsCompatibleVersion(input, server) &&
  (acceptsNewerServer(input, server) ||
    (isSubjectToGate(input, server) && upgradeHealthWaits(input, false).some(({ kind }) => kind !== 'order')))

/**
 * True if a new server may join with the newer k3s version before this server is upgraded. The replacement of
 * a lost server always may. Any other needs a compatible version, and an upgrade that waits for its window or
 * for a third voter: restarting one of two voters would cost the quorum.
 */
const acceptsNewerServer = (input: PlannerInput, server: Member): boolean => {
  const servers = remainingMembersOf(input, 'server')
  const isJoinPending =
    hasPendingUpgrade(server) &&
    server.membership === 'voter' &&
    servers.some(({ membership, online }) => membership === 'none' && online.value)
  if (isJoinPending && Object.values(input.resolved.lost ?? {}).some(({ role }) => role === 'server'))
    return true
  const voters = servers.filter(({ membership }) => membership === 'voter').length
  return (
    runsCompatibleVersion(input, server) && (waitsForWindow(input, server) || (isJoinPending && voters === 2))
  )
}

const isSubjectToGate = (input: PlannerInput, member: Member): boolean =>
  hasPendingVersionChange(member) && !isRestartRepair(input, member)

/**
 * True if an agent needn't wait for its restart batch: its k3s is already down, it isn't being upgraded, and
 * the servers are up to date. Batches only exist to keep most agents working.
 */
const hasNothingToLose = (input: PlannerInput, agent: Member): boolean =>
  (agent.own.k3s?.state === 'stopped' || agent.own.k3s?.state === 'failed') &&
  !hasPendingVersionChange(agent) &&
  !isSkippableOfflineAgent(input, agent) &&
  waitForMatchingCa(input) === null &&
  currentServersOf(input).every((server) => hasDesiredConfig(input, server) && !needsRestart(input, server))

/**
 * True if a server should restart before any other server joins: either it isn't voting, perhaps because of
 * its old settings, or all members are voting, so a restart is safe.
 */
const precedesJoins = (input: PlannerInput, server: Member): boolean =>
  missingPrerequisites(input, server) === null &&
  !acceptsNewerServer(input, server) &&
  (server.membership !== 'voter' ||
    remainingMembersOf(input, 'server').every(
      ({ membership }) => membership === 'voter' || membership === 'none',
    ))

/**
 * Returns when a host with outdated settings restarts, or null if it needs no restart. `immediate`: now,
 * because it is a stopped agent. `before-joins`: before any server joins. `rolling`: after the joins, in the
 * order of {@link nextRestarts}.
 */
export const restartPhaseOf = (
  input: PlannerInput,
  member: Member,
): 'immediate' | 'before-joins' | 'rolling' | null => {
  if (!needsRestart(input, member)) return null
  if (member.role === 'agent') return hasNothingToLose(input, member) ? 'immediate' : 'rolling'
  return precedesJoins(input, member) ? 'before-joins' : 'rolling'
}

/**
 * A non-voting or already drained server restarts first. The etcd leader restarts last, so that there is only
 * one election.
 */
export const restartPriorityOf = (input: PlannerInput, { id, membership, external }: Member): number => {
  if ((isOnEtcd(input) && membership !== 'voter') || external.drained === true) return 0
  return id === input.view.facts.leader?.value ? 2 : 1
}

/** Picks the server to restart next. */
const nextServer = (input: PlannerInput, due: readonly Member[]): readonly Member[] =>
  due
    .filter(({ role }) => role === 'server')
    .toSorted((a, b) => restartPriorityOf(input, a) - restartPriorityOf(input, b))
    .slice(0, 1)

/**
 * Picks the next batch of agents. It adds one agent that is waiting for a server to restart, so that this
 * wait is reported.
 */
const nextAgents = (input: PlannerInput, due: readonly Member[]): readonly Member[] => {
  const agents = due.filter(({ role }) => role === 'agent')
  const free = agents.filter((agent) => serverToRestartFirst(input, agent) === undefined)
  const waiting = agents.find((agent) => serverToRestartFirst(input, agent) !== undefined)
  return [...agentRestartBatchOf(input, free), ...(waiting === undefined ? [] : [waiting])]
}

/** The members that may restart now, and the waits of the others. */
type DueRestarts = { readonly due: readonly Member[]; readonly waits: readonly Wait[] }

/**
 * Returns the hosts that may restart now. Version upgrades go ahead only within the maintenance window and
 * while every upgraded host is healthy, unless the restart is a repair. Offline agents restart when they are
 * back.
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
        !waitingForWindow.includes(member) && (upgradeWaits.length === 0 || !isSubjectToGate(input, member)),
    ),
    waits: [
      ...(waitingForWindow.length === 0 ? [] : [waitForMaintenanceWindow(input, waitingForWindow)]),
      ...upgradeWaits,
      ...offline.map((agent) => skippedAgentWait(input, agent)),
    ],
  }
}

/** Returns the hosts whose turn it is to restart: one server at a time, then the agents in batches. */
export const nextRestarts = (input: PlannerInput): DueRestarts => {
  const { due, waits } = dueRestarts(input)
  const servers = nextServer(input, due)
  // Agents also wait while a server's config is being written, because that server will need to restart
  // first.
  const isServersTurn =
    servers.length > 0 || remainingMembersOf(input, 'server').some(({ id }) => isBeingConfigured(input, id))
  return { due: isServersTurn ? servers : nextAgents(input, due), waits }
}
