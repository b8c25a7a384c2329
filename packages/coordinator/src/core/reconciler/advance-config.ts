import type { PlannerInput, ResolvedConfig } from '@drover/protocol'
import { withoutOrdersOfOldMembers } from '../planner/cluster-state/old-members.ts'
import { advanceRoleChanges } from '../planner/membership/advance-role-changes.ts'
import { withLostHosts } from '../planner/membership/replace-host-lost-hosts.ts'
import { planRound } from '../planner/plan-round.ts'
import { isSkippedAgentWait } from '../planner/waits/wait-skipped-agent.ts'

/**
 * Returns the resolved config with what the hosts have done since: role changes, and the upkeep that goes
 * before the rest of a run that serves the spec. The caller stores it before planning with it. It is the same
 * object if nothing has changed.
 */
export const advanceConfig = (input: PlannerInput, servesSpec: boolean): ResolvedConfig => {
  const resolved = advanceRoleChanges(input)
  const { upkeep, ...rest } = resolved
  if (upkeep === undefined || !servesSpec) return resolved
  const { actions, waits } = planRound(
    withoutOrdersOfOldMembers(withLostHosts({ ...input, resolved, isPredicted: true })),
  )
  return actions.length === 0 && waits.every(isSkippedAgentWait) ? rest : resolved
}
