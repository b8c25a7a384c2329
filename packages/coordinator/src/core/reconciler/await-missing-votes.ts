import type { Action, PlannerInput, Wait } from '@drover/protocol'
import { isOfflinePastGrace } from '../planner/cluster-state/membership.ts'
import { quorumMembersOf } from '../planner/cluster-state/servers.ts'
import { expiredWaits } from '../planner/waits/timers.ts'
import { WAIT_LIMITS_MS, waitEtcdVote } from '../planner/waits/wait.ts'
import { isBelowPlannedTolerance, plannedToleranceBefore, type RunContext } from './check-approval.ts'

/**
 * Returns the waits of a run that holds an action back for lack of fault tolerance, because an election or a
 * reboot takes votes away only briefly. Returns none once the operator has to decide.
 */
export const awaitMissingVotes = (
  input: PlannerInput,
  context: RunContext,
  held: readonly Action[],
): readonly Wait[] => {
  const lacksTolerance = held.some((action) =>
    isBelowPlannedTolerance(context, action, plannedToleranceBefore(action, context) ?? 0),
  )
  if (!lacksTolerance) return []
  const missing = quorumMembersOf(input).filter(({ membership }) => membership !== 'voter')
  if (missing.some((server) => isOfflinePastGrace(input, server))) return []
  const waits = missing.map((server) => ({
    ...waitEtcdVote(server),
    key: `tolerance@${server.id}`,
    limit: WAIT_LIMITS_MS.tolerance,
  }))
  return expiredWaits(waits, input.waiting, input.now).length > 0 ? [] : waits
}
