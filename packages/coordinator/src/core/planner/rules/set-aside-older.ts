import { type Action, type PlanInput, type Rule, type RuleResult, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import type { Member } from '../servers/members.ts'
import { absentOlder, isGoingOn, olderServers } from '../servers/older-servers.ts'
import { isSnapshotInPlace, restoreOf } from '../requests.ts'
import { ruleResult } from './rule-result.ts'
import { waitAbsent } from '../waits/wait-absent.ts'
import { isReachable } from '../servers/facts.ts'

const setAside = (input: PlanInput, { id, name }: Member): Action => {
  const { incarnation, seed } = input.settled
  const action = makeAction(
    ['k3s.set-aside', id],
    { cluster: input.spec.cluster, incarnation, seed },
    say(isGoingOn(input) ? 'why.set-aside.late' : 'why.set-aside', { host: name, incarnation }),
  )
  // Until the first server starts, all these actions count as one change, which ends the previous
  // incarnation.
  return isGoingOn(input) ? action : { ...action, change: seed }
}

const decide = (input: PlanInput): RuleResult => {
  const reached = olderServers(input).filter((server) => isReachable(input, server))
  if (isGoingOn(input))
    return ruleResult(
      reached.slice(0, 1).map((server) => setAside(input, server)),
      [],
    )
  const request = restoreOf(input)
  return ruleResult(
    reached.map((server) => setAside(input, server)),
    request === undefined ? [] : waitAbsent(absentOlder(input, request)),
  )
}

/**
 * Stops the previous incarnation on all reachable servers before the restored first server starts, so that
 * two clusters never run at once. A server that returns later is treated the same way and then joins.
 */
export const setAsideOlder: Rule = {
  independent: false,
  decide: (input) => (isSnapshotInPlace(input) ? decide(input) : { kind: 'done' }),
}
