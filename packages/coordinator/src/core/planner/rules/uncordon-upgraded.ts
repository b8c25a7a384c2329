import type { PlanInput, Rule } from '@drover/protocol'
import { needsRestart } from '../actions/start-action.ts'
import { isApiUp, speakerOf } from '../servers/api-up.ts'
import { type Member, seedOf, stayersOf } from '../servers/members.ts'
import { isUp } from '../upgrade/await-upgraded.ts'
import { uncordonAction } from '../upgrade/drain.ts'
import { drainOf, isStarting } from '../servers/under-way.ts'
import { waitApi } from '../waits/wait.ts'
import { ruleResult } from './rule-result.ts'

/** True once a drained host is upgraded, or no run is active any more. */
const isOver = (input: PlanInput, member: Member): boolean => {
  if (member.heard.drained !== true || drainOf(input, member.id) !== undefined) return false
  if (input.isIdle === true) return true
  return !isStarting(input, member.id) && !needsRestart(input, member) && isUp(member)
}

/**
 * Uncordons the hosts that Drover drained for an upgrade, once k3s is up or the run has ended for any reason.
 * Nodes that a user cordoned stay cordoned.
 */
export const uncordonUpgraded: Rule = {
  independent: true,
  decide: (input) => {
    const seed = seedOf(input)
    const over = stayersOf(input).filter((member) => isOver(input, member))
    if (over.length === 0 || seed === undefined) return { kind: 'done' }
    const actions = isApiUp(input) ? over.flatMap((member) => uncordonAction(input, member) ?? []) : []
    return ruleResult(actions, actions.length > 0 ? [] : [waitApi(speakerOf(input, seed))])
  },
}
