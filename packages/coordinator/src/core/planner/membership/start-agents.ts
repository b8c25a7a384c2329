import type { PlannerInput, Rule } from '@drover/protocol'
import { isApiUp, preferredServerOf } from '../cluster-state/api-up.ts'
import { isSkippableOfflineAgent } from '../cluster-state/offline-agents.ts'
import { type Member, remainingMembersOf, firstServerOf } from '../cluster-state/members.ts'
import { type HostDecision, perMember } from '../actions/per-member.ts'
import { isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { missingPrerequisites } from '../host-setup/start-prerequisites.ts'
import { ruleResult } from '../actions/rule-result.ts'
import { isVipHeld } from '../vip/desired-vip.ts'
import { restartTurnOf, serverToRestartFirst } from '../host-setup/restart-order.ts'
import { startAction } from '../actions/start-action.ts'
import {
  waitApi,
  waitAgreedCa,
  waitNodeReady,
  waitServerFirst,
  waitPrepared,
  waitVip,
} from '../waits/wait.ts'

const isUp = (member: Member): boolean =>
  isRunningCurrentConfig(member) &&
  member.own.k3s?.state === 'active' &&
  (member.heard.node === 'ready' || member.heard.node === 'cordoned')

/** True if the agent's Node exists and its config is current, and it is merely offline. */
const isOnlyOffline = (input: PlannerInput, agent: Member): boolean =>
  (agent.heard.node ?? 'absent') !== 'absent' && isSkippableOfflineAgent(input, agent)

const decideHost = (input: PlannerInput, agent: Member): HostDecision => {
  if (isUp(agent) || restartTurnOf(input, agent) === 'rolling') return null
  if (isRunningCurrentConfig(agent))
    return isOnlyOffline(input, agent) ? null : { wait: waitNodeReady(agent) }
  const caWait = agent.own.k3s?.wasActive === true ? null : waitAgreedCa(input)
  if (caWait !== null) return { wait: caWait }
  const server = serverToRestartFirst(input, agent)
  if (server !== undefined) return { wait: waitServerFirst(agent, server) }
  const missing = missingPrerequisites(input, agent)
  return missing === null
    ? { action: startAction(input, agent, false) }
    : { wait: waitPrepared(input, agent, missing) }
}

/**
 * Starts agents in any order once the API is up, and a slow or offline agent doesn't delay the others. A
 * first start also waits for the virtual IP, if there is one.
 */
export const startAgents: Rule = {
  independent: true,
  decide: (input) => {
    const agents = remainingMembersOf(input, 'agent').filter((agent) => !isUp(agent))
    const firstServer = firstServerOf(input)
    if (agents.length === 0 || firstServer === undefined) return { kind: 'done' }
    if (!isApiUp(input)) return ruleResult([], [waitApi(preferredServerOf(input, firstServer))])
    const waitingForVip = isVipHeld(input) ? [] : agents.filter(({ own }) => own.k3s?.wasActive !== true)
    const now = perMember(
      input,
      agents.filter((agent) => !waitingForVip.includes(agent)),
      (agent) => decideHost(input, agent),
    )
    if (waitingForVip.length === 0) return now
    const waits = now.kind === 'done' ? [] : now.waits
    return ruleResult(now.kind === 'act' ? now.actions : [], [...waits, waitVip(input, firstServer)])
  },
}
