import type { PlanInput, Rule } from '@drover/protocol'
import { isApiUp, speakerOf } from '../servers/api-up.ts'
import { isAway } from '../servers/away.ts'
import { type Member, stayersOf, seedOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'
import { hasConfig, isRunning, lacks } from '../actions/prepared.ts'
import { ruleResult } from './rule-result.ts'
import { isVipHeld } from '../actions/wanted-vip.ts'
import { serverBefore } from '../actions/server-before.ts'
import { needsRestart, startAction } from '../actions/start-action.ts'
import { isUpgrade } from '../upgrade/is-upgrade.ts'
import { waitApi, waitCa, waitNode, waitServerFirst, waitPrepared, waitVip } from '../waits/wait.ts'

const isUp = (member: Member): boolean =>
  isRunning(member) &&
  member.own.k3s?.state === 'active' &&
  (member.heard.node === 'ready' || member.heard.node === 'cordoned')

/** True if the agent's Node exists and its config is current, and it is merely offline. */
const lacksNothing = (input: PlanInput, agent: Member): boolean =>
  (agent.heard.node ?? 'absent') !== 'absent' && isAway(input, agent)

/**
 * Restarts go in batches so that most agents keep working, and a stuck host blocks the rest. An agent that is
 * down has nothing to lose, so it waits only for its servers, unless it is being upgraded.
 */
const cannotWait = (input: PlanInput, agent: Member): boolean =>
  (agent.own.k3s?.state === 'stopped' || agent.own.k3s?.state === 'failed') &&
  !isUpgrade(agent) &&
  !isAway(input, agent) &&
  waitCa(input) === null &&
  stayersOf(input, 'server').every((server) => hasConfig(input, server) && !needsRestart(input, server))

const isLeftAlone = (input: PlanInput, agent: Member): boolean =>
  isUp(agent) || (needsRestart(input, agent) && !cannotWait(input, agent))

const decideHost = (input: PlanInput, agent: Member): HostDecision => {
  if (isLeftAlone(input, agent)) return null
  if (isRunning(agent)) return lacksNothing(input, agent) ? null : { wait: waitNode(agent) }
  const unclear = agent.own.k3s?.wasActive === true ? null : waitCa(input)
  if (unclear !== null) return { wait: unclear }
  const server = serverBefore(input, agent)
  if (server !== undefined) return { wait: waitServerFirst(agent, server) }
  const missing = lacks(input, agent)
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
    const agents = stayersOf(input, 'agent').filter((agent) => !isUp(agent))
    const seed = seedOf(input)
    if (agents.length === 0 || seed === undefined) return { kind: 'done' }
    if (!isApiUp(input)) return ruleResult([], [waitApi(speakerOf(input, seed))])
    const later = isVipHeld(input) ? [] : agents.filter(({ own }) => own.k3s?.wasActive !== true)
    const now = perMember(
      input,
      agents.filter((agent) => !later.includes(agent)),
      (agent) => decideHost(input, agent),
    )
    if (later.length === 0) return now
    const waits = now.kind === 'done' ? [] : now.waits
    return ruleResult(now.kind === 'act' ? now.actions : [], [...waits, waitVip(input, seed)])
  },
}
