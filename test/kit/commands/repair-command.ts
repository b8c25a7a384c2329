import { advanceHarness } from '../planner-harness/advance.ts'
import { clusterNamed } from '../planner-harness/harness.ts'
import { approveCommand } from './approve-command.ts'
import { drainHarnessLog, type ScenarioCommand } from './command.ts'
import { draftPlan } from './spec-command.ts'

const MAX_RUN_MS = 900_000

/**
 * Plans the approved spec again and prints its steps and findings. Unless the plan has errors, runs it, and
 * prints how the run ended and how many steps a new plan has. The log is printed only if the run isn't done.
 */
export const repairCommand: ScenarioCommand = {
  name: 'repair',
  example: 'repair',
  run: (harness) => {
    const cluster = clusterNamed(harness, undefined)
    const plan = draftPlan(harness, cluster, { spec: cluster.spec }).replaceAll(/^because .*\n/gm, '')
    const answer = approveCommand.run(harness, { words: [], body: '' })
    if (!answer.startsWith('approved')) return `${plan}${answer}`
    advanceHarness(harness, MAX_RUN_MS)
    const log = drainHarnessLog(harness)
    const state = cluster.run?.state.kind
    draftPlan(harness, cluster, { spec: cluster.spec })
    const left = cluster.draft?.plan.phases.flatMap(({ lines }) => lines).length
    return `${plan}${state === 'done' ? '' : log}run ${String(state)}; steps in a new plan: ${String(left)}\n`
  },
}
