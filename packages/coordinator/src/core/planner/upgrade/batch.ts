import type { PlanInput } from '@drover/protocol'
import { type Member, stayersOf } from '../servers/members.ts'
import { isUpgraded } from './await-upgraded.ts'
import { isUpgrade } from './is-upgrade.ts'
import { drainOf, isStarting } from '../servers/under-way.ts'

/** The default is a tenth of the agents, and at least one, so that most of the cluster keeps working. */
const sizeOf = ({ spec: { upgrade } }: PlanInput, agents: number): number => {
  const { batch = '10%' } = upgrade ?? {}
  return typeof batch === 'number'
    ? batch
    : Math.max(1, Math.ceil((agents * Number.parseInt(batch, 10)) / 100))
}

/**
 * True until one agent runs the new version. If the spec has an `upgrade` section, that agent is upgraded
 * alone.
 */
const isTrial = (input: PlanInput, agents: readonly Member[]): boolean =>
  input.spec.upgrade !== undefined &&
  agents.some(isUpgrade) &&
  !stayersOf(input, 'agent').some((agent) => isUpgraded(input, agent) && !isStarting(input, agent.id))

/** Returns the agents that may restart together, including those already restarting or draining. */
export const batchOf = (input: PlanInput, agents: readonly Member[]): readonly Member[] => {
  if (agents.length === 0) return []
  const all = stayersOf(input, 'agent')
  const size = isTrial(input, agents) ? 1 : sizeOf(input, all.length)
  const underWay = all.filter(({ id }) => isStarting(input, id) || drainOf(input, id) !== undefined)
  const next = agents
    .filter((agent) => !underWay.includes(agent))
    .toSorted((a, b) => Number(b.heard.drained === true) - Number(a.heard.drained === true))
  return [...underWay, ...next.slice(0, Math.max(0, size - underWay.length))]
}
