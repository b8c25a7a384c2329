import { createMessage, isK3sRunning, type PlannerInput, type RuleResult } from '@drover/protocol'
import { membersOf, type Member } from '../cluster-state/members.ts'
import { makeAction } from '../actions/action.ts'
import { decideForEachMember, ruleResult, decideForMember } from '../actions/rule-results.ts'
import { isApiUp, otherNonVoters, pickEtcdChangeServer } from '../cluster-state/servers.ts'
import { hasLostData } from '../cluster-state/host-state.ts'
import { hasStartOrder } from '../cluster-state/orders-in-flight.ts'
import { waitEtcdVote, waitForApi, waitIfUnreachable } from '../waits/wait.ts'
import { deleteNodeAction, removeEtcdMemberAction } from './removal.ts'

const mustDiscard = ({ own }: Member): boolean => isK3sRunning(own.k3s) || own.drift.datastore === 'partial'

/**
 * Picks the next wiped server. A server that still votes, using deleted files that it has open, comes last,
 * because all other members must vote before it is stopped.
 */
const nextWipedServer = (input: PlannerInput): Member | undefined => {
  const wiped = membersOf(input, 'server').filter(
    (server) =>
      hasLostData(input, server) &&
      !hasStartOrder(input, server.id) &&
      (mustDiscard(server) || server.external.listed !== 'none' || server.external.node !== 'absent'),
  )
  return wiped.find(({ membership }) => membership !== 'voter') ?? wiped[0]
}

const removeWiped = (input: PlannerInput, wiped: Member, by: Member): RuleResult => {
  const why = createMessage('why.drift.data', { host: wiped.name })
  const removal = { input, leaver: wiped, by }
  if (mustDiscard(wiped)) {
    const params = { cluster: input.spec.cluster, incarnation: input.resolved.incarnation }
    return ruleResult([makeAction(['etcd.discard', wiped.id], params, why)], [])
  }
  if (wiped.external.listed !== 'none')
    return decideForMember(input, by, removeEtcdMemberAction(removal, 'any', why))
  return decideForMember(input, by, isApiUp(input) ? { ...deleteNodeAction(removal), why } : waitForApi(by))
}

/**
 * Clears the way for servers that have lost their etcd data to join again: stops k3s, then removes the old
 * member and Node. Every server that has data must vote first. Null if no such server is left.
 */
export const removeWipedMembers = (input: PlannerInput): RuleResult | null => {
  const wiped = nextWipedServer(input)
  if (wiped === undefined) return null
  const reachWait = waitIfUnreachable(input, wiped)
  if (reachWait !== null) return ruleResult([], [reachWait])
  const by = pickEtcdChangeServer(input, wiped.id)
  const nonVoters = otherNonVoters(input, wiped.id).filter((server) => !hasLostData(input, server))
  if (by !== undefined && nonVoters.length === 0) return removeWiped(input, wiped, by)
  return decideForEachMember(input, nonVoters.length === 0 ? [wiped] : nonVoters, waitEtcdVote)
}
