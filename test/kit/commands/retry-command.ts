import { transitionRun } from '../../../packages/coordinator/src/core/run/run.ts'
import { clusterNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

/**
 * Resumes a plan's execution that was cancelled, failed or needs attention. The timeouts of all its waits
 * restart.
 */
export const retryCommand: ScenarioCommand = {
  name: 'retry',
  example: 'retry home',
  run: (harness, { words: [name] }) => {
    const cluster = clusterNamed(harness, name)
    cluster.waiting = {}
    if (cluster.run !== null) cluster.run = transitionRun(cluster.run, { kind: 'retried' })
    return `run ${cluster.run?.state.kind ?? 'none'}\n`
  },
}
