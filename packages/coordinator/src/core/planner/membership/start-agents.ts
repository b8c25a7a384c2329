import type { PlannerInput, Rule } from '@drover/protocol'
import { isApiUp, preferredServerOf } from '../cluster-state/servers.ts'
import {
  firstServerOf,
  isSkippableOfflineAgent,
  type Member,
  remainingMembersOf,
} from '../cluster-state/members.ts'
import { isOldClusterServing } from '../cluster-state/old-members.ts'
import { decideForEachMember, type HostDecision, ruleResult, withWaits } from '../actions/rule-results.ts'
import { isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { missingPrerequisites } from '../host-setup/start-prerequisites.ts'
import { isVipHeld } from '../vip/desired-vip.ts'
import { restartPhaseOf, serverToRestartFirst } from '../host-setup/restart-order.ts'
import { pendingBindingsOf } from '../requests.ts'
import { startK3sAction } from '../actions/start-action.ts'
import {
  waitForApi,
  waitForMatchingCa,
  waitForPrerequisites,
  waitForServerRestart,
  waitForVip,
} from '../waits/wait.ts'
import { waitNodeReadyOrCni } from '../waits/wait-node.ts'
import { awaitsPredecessor } from '../restore/delete-stale-nodes.ts'

const isUp = (member: Member): boolean =>
  isRunningCurrentConfig(member) &&
  member.own.k3s?.state === 'active' &&
  (member.external.node === 'ready' || member.external.node === 'cordoned')

/** True for an agent that has a Node and has been offline long enough to be skipped. */
const isOnlyOffline = (input: PlannerInput, agent: Member): boolean =>
  (agent.external.node ?? 'absent') !== 'absent' && isSkippableOfflineAgent(input, agent)

const decideHost = (input: PlannerInput, agent: Member): HostDecision => {
  if (isUp(agent) || restartPhaseOf(input, agent) === 'rolling') return null
  if (isRunningCurrentConfig(agent))
    return isOnlyOffline(input, agent) ? null : waitNodeReadyOrCni(input, agent)
  // The steps that delete the old Node keep the run going.
  return awaitsPredecessor(input, agent) ? null : decideStart(input, agent)
}

const decideStart = (input: PlannerInput, agent: Member): HostDecision => {
  const caWait = agent.own.k3s?.wasActive === true ? null : waitForMatchingCa(input)
  if (caWait !== null) return caWait
  const server = serverToRestartFirst(input, agent)
  if (server !== undefined) return waitForServerRestart(agent, server)
  const missing = missingPrerequisites(input, agent)
  return missing === null ? startK3sAction(input, agent, false) : waitForPrerequisites(input, agent, missing)
}

/**
 * Starts agents in any order once the API is up, and a slow or offline agent doesn't delay the others. A
 * first start also waits for the virtual IP, if there is one, and a start after a restore for the claims'
 * volumes.
 */
export const startAgents: Rule = {
  independent: true,
  decide: (input) => {
    const agents = remainingMembersOf(input, 'agent').filter((agent) => !isUp(agent))
    const firstServer = firstServerOf(input)
    if (agents.length === 0 || firstServer === undefined) return { kind: 'done' }
    if (!isApiUp(input) || isOldClusterServing(input) || pendingBindingsOf(input).length > 0)
      return ruleResult([], [waitForApi(preferredServerOf(input, firstServer))])
    const waitingForVip = isVipHeld(input) ? [] : agents.filter(({ own }) => own.k3s?.wasActive !== true)
    const now = decideForEachMember(
      input,
      agents.filter((agent) => !waitingForVip.includes(agent)),
      (agent) => decideHost(input, agent),
    )
    return waitingForVip.length === 0 ? now : withWaits(now, [waitForVip(input, firstServer)])
  },
}
