import { explainRound, formatExplanation } from './explain-round.ts'
import { planRound } from '../../../packages/coordinator/src/core/planner/plan-round.ts'
import { plannerInputOf } from '../planner-harness/observe.ts'
import { clusterNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

/**
 * Runs the planner once on an approved cluster, and prints the steps that it would send next and what it
 * waits for.
 */
export const planCommand: ScenarioCommand = {
  name: 'plan',
  example: 'plan home',
  run: (harness, { words: [name] }) => {
    const cluster = clusterNamed(harness, name)
    if (cluster.resolved === null) return 'nothing is approved\n'
    const input = plannerInputOf(harness, cluster, cluster.resolved)
    return formatExplanation(explainRound(input, planRound(input))) || 'quiet\n'
  },
}
