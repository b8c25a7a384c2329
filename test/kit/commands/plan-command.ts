import { explainRound, formatExplanation } from '../../../packages/coordinator/src/core/planner/explain.ts'
import { planRound } from '../../../packages/coordinator/src/core/planner/plan-round.ts'
import { plannerInputOf } from '../planner-harness/observe.ts'
import { clusterNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

/** Prints the actions and waits of the approved cluster's next round. */
export const planCommand: ScenarioCommand = {
  name: 'plan',
  example: 'plan home',
  run: (harness, { words: [name] }) => {
    const cluster = clusterNamed(harness, name)
    if (cluster.settled === null) return 'nothing is approved\n'
    const input = plannerInputOf(harness, cluster, cluster.settled)
    return formatExplanation(explainRound(input, planRound(input))) || 'quiet\n'
  },
}
