import type { PlannerInput, ActionHistory } from '@drover/protocol'
import type { OrderRow } from '../../store/orders.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

const attemptOf = ({ attempt, state }: OrderRow, before: ActionHistory | undefined): ActionHistory => {
  const isRefused = state.kind === 'failed' || state.kind === 'refused'
  return { sent: attempt, said: isRefused ? state.message : (before?.said ?? null) }
}

/** Returns the attempt count and last error of a cluster's recently sent actions, by action key. */
export const recentAttemptsOf = (
  { orders }: FleetState,
  cluster: string,
): NonNullable<PlannerInput['tried']> => {
  const tried: Record<string, ActionHistory> = {}
  for (const order of orders.where('cluster', cluster))
    tried[order.actionKey] = attemptOf(order, tried[order.actionKey])
  return tried
}
