import type { Action, PlannerInput, Rule, RuleResult } from '@drover/protocol'
import { isApiUp, otherNonVoters, preferredServerOf } from '../cluster-state/servers.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { firstServerOf, type Member } from '../cluster-state/members.ts'
import { isOldClusterServing } from '../cluster-state/old-members.ts'
import { pendingBindingsOf } from '../requests.ts'
import { drainBeforeUpgradeAction } from '../upgrade/drain.ts'
import { drainOrderOf } from '../cluster-state/orders-in-flight.ts'
import {
  actionsIn,
  decideForEachMember,
  type HostDecision,
  ruleResult,
  waitsIn,
} from '../actions/rule-results.ts'
import { nextRestarts, serverToRestartFirst } from './restart-order.ts'
import { startK3sAction } from '../actions/start-action.ts'
import { waitForApi, waitForMatchingCa, waitForOtherVoters, waitForServerRestart } from '../waits/wait.ts'

const restart = (input: PlannerInput, member: Member): HostDecision => {
  const server = member.role === 'agent' ? serverToRestartFirst(input, member) : undefined
  if (server !== undefined) return waitForServerRestart(member, server)
  const caWait = member.role === 'agent' ? waitForMatchingCa(input) : null
  if (caWait !== null) return caWait
  const nonVoters = isOnEtcd(input) && member.membership === 'voter' ? otherNonVoters(input, member.id) : []
  return nonVoters.length > 0
    ? waitForOtherVoters(input, member, { nonVoters, code: 'wait.quorum' })
    : (drainBeforeUpgradeAction(input, member) ?? startK3sAction(input, member, true))
}

/**
 * Keeps only one drain action, because a host may have to take the pods of the host that was drained before
 * it.
 */
const limitToOneDrain = (input: PlannerInput, actions: readonly Action[]): readonly Action[] => {
  const drains = actions.filter(({ kind }) => kind === 'node.drain')
  const first =
    drains.find(({ change }) => change !== null && drainOrderOf(input, change) !== undefined) ?? drains[0]
  return actions.filter((action) => action.kind !== 'node.drain' || action === first)
}

const decide = (input: PlannerInput): RuleResult => {
  const { due, waits } = nextRestarts(input)
  const firstServer = firstServerOf(input)
  if (
    due.some(({ role }) => role === 'agent') &&
    firstServer !== undefined &&
    (!isApiUp(input) || isOldClusterServing(input) || pendingBindingsOf(input).length > 0)
  )
    return ruleResult([], [...waits, waitForApi(preferredServerOf(input, firstServer))])
  const next = decideForEachMember(input, due, (member) => restart(input, member))
  return ruleResult(limitToOneDrain(input, actionsIn(next)), [...waits, ...waitsIn(next)])
}

/**
 * Restarts k3s where it runs with outdated settings: servers one by one (on etcd, only while all others
 * vote), then agents in batches.
 */
export const restartOutdatedK3s: Rule = { independent: false, decide }
