import type { PlannerInput } from '@drover/protocol'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { runsSpecVersion } from './await-upgraded.ts'
import { hasPendingVersionChange } from '../cluster-state/host-state.ts'
import { drainOrderOf, hasStartOrder } from '../cluster-state/orders-in-flight.ts'

/** The default is a tenth of the agents, and at least one, so that most of the cluster keeps working. */
export const batchSizeOf = ({ spec: { upgrade } }: PlannerInput, agents: number): number => {
  const { batch = '10%' } = upgrade ?? {}
  return typeof batch === 'number'
    ? batch
    : Math.max(1, Math.ceil((agents * Number.parseInt(batch, 10)) / 100))
}

/**
 * True if one agent should be upgraded alone first, as a canary: the spec has an `upgrade` section and no
 * agent runs the new version yet.
 */
const needsCanary = (input: PlannerInput, agents: readonly Member[]): boolean =>
  input.spec.upgrade !== undefined &&
  agents.some(hasPendingVersionChange) &&
  !remainingMembersOf(input, 'agent').some(
    (agent) => runsSpecVersion(input, agent) && !hasStartOrder(input, agent.id),
  )

/** Returns the agents that may restart together, including those already restarting or draining. */
export const agentRestartBatchOf = (input: PlannerInput, agents: readonly Member[]): readonly Member[] => {
  if (agents.length === 0) return []
  const all = remainingMembersOf(input, 'agent')
  const size = needsCanary(input, agents) ? 1 : batchSizeOf(input, all.length)
  const inProgress = all.filter(({ id }) => hasStartOrder(input, id) || drainOrderOf(input, id) !== undefined)
  const next = agents
    .filter((agent) => !inProgress.includes(agent))
    .toSorted((a, b) => Number(b.external.drained === true) - Number(a.external.drained === true))
  return [...inProgress, ...next.slice(0, Math.max(0, size - inProgress.length))]
}
