import type { PlanInput, Rule, RuleResult, Wait } from '@drover/protocol'
import { isApiUp } from '../servers/api-up.ts'
import { isOnEtcd } from '../servers/datastore.ts'
import { startedServers } from '../servers/in-turn.ts'
import { type Member, seedOf, stayersOf } from '../servers/members.ts'
import { hasClaim, isRunning, lacks } from '../actions/prepared.ts'
import { ruleResult } from './rule-result.ts'
import { needsRestart, startAction } from '../actions/start-action.ts'
import { waitApi, waitClaim, waitMember, waitNode, waitPrepared, waitReach } from '../waits/wait.ts'

/**
 * Every planned server must confirm its claim before the cluster is initialized. Servers added later confirm
 * before they join.
 */
const waitClaims = (input: PlanInput, seed: Member): readonly Wait[] =>
  (seed.membership !== 'none' ? [seed] : stayersOf(input, 'server')).flatMap((server) => {
    const unreached = waitReach(input, server)
    if (unreached !== null) return [unreached]
    return hasClaim(input, server) ? [] : [waitClaim(input, server)]
  })

const waitUp = (input: PlanInput, seed: Member): readonly Wait[] => {
  if (!isApiUp(input)) return [waitApi(seed)]
  if (isOnEtcd(input)) return seed.membership === 'voter' ? [] : [waitMember(seed)]
  return seed.heard.node === 'ready' || seed.heard.node === 'cordoned' ? [] : [waitNode(seed)]
}

/** Once there are other etcd members, the first server is started and awaited like any of them. */
const isOneOfMany = (input: PlanInput, seed: Member): boolean =>
  isOnEtcd(input) && seed.membership !== 'none' && startedServers(input).length > 1

const decide = (input: PlanInput, seed: Member): RuleResult => {
  if (isOneOfMany(input, seed)) return { kind: 'done' }
  const claims = waitClaims(input, seed)
  if (claims.length > 0) return ruleResult([], claims)
  if (seed.own.k3s?.state === 'starting') return ruleResult([], [waitApi(seed)])
  if (isRunning(seed)) return ruleResult([], waitUp(input, seed))
  const missing = lacks(input, seed)
  if (missing !== null) return ruleResult([], [waitPrepared(input, seed, missing)])
  return needsRestart(input, seed) ? { kind: 'done' } : ruleResult([startAction(input, seed, false)], [])
}

/**
 * Initializes the cluster on the first server, once every planned server has confirmed its claim. Then waits
 * for its API and its Node, or its vote on etcd.
 */
export const startFirstServer: Rule = {
  independent: false,
  decide: (input) => {
    const seed = seedOf(input)
    return seed === undefined ? { kind: 'done' } : decide(input, seed)
  },
}
