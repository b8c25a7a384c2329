import { commit } from '../../fleet/commit.ts'
import { needsApproval } from '../../core/planner/requests.ts'
import { withdrawRequest } from '../../store/requests.ts'
import { openRequests } from '../../fleet/state/fleet-state.ts'
import type { Context } from '../../fleet/context.ts'

const REQUEST_TIMEOUT_MS = 600_000

/**
 * Withdraws kubeconfig and snapshot requests that no server has answered for 10 minutes, because the
 * requester has given up by then.
 */
export const withdrawUnansweredRequests = async (
  context: Pick<Context, 'db' | 'state' | 'removals' | 'now' | 'publishEvent'>,
  cluster: string,
): Promise<void> => {
  const before = context.now() - REQUEST_TIMEOUT_MS
  const { state } = context
  const inFlight = new Set(
    state.orders
      .where('cluster', cluster)
      .filter((order) => order.endedAt === null)
      .map((order) => order.request),
  )
  const unanswered = openRequests(state, cluster).filter(
    (row) => !needsApproval(row) && row.askedAt <= before && !inFlight.has(row.id),
  )
  const message = 'no server has answered within 10 minutes'
  await commit(context, { requests: unanswered.map((row) => withdrawRequest(row, message)) })
}
