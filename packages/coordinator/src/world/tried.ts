import type { PlanInput, Tried } from '@drover/protocol'
import type { OrderRow } from '../store/orders.ts'
import type { World } from './world.ts'

const triedBy = ({ attempt, state }: OrderRow, before: Tried | undefined): Tried => {
  const isRefused = state.kind === 'failed' || state.kind === 'refused'
  return { sent: attempt, said: isRefused ? state.message : (before?.said ?? null) }
}

/** Returns the attempt count and last error of a cluster's recently sent actions, by action key. */
export const triedIn = ({ orders }: World, cluster: string): NonNullable<PlanInput['tried']> => {
  const tried: Record<string, Tried> = {}
  for (const order of orders.values())
    if (order.cluster === cluster) tried[order.actionKey] = triedBy(order, tried[order.actionKey])
  return tried
}
