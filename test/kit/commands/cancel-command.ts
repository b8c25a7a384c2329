import { transitionRun } from '../../../packages/coordinator/src/core/run/run.ts'
import { clusterNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

/** Cancels the execution of the approved plan. Steps already sent to hosts finish, and no new ones are sent. */
export const cancelCommand: ScenarioCommand = {
  name: 'cancel',
  example: 'cancel home',
  run: (harness, { words: [name] }) => {
    const cluster = clusterNamed(harness, name)
    if (cluster.run !== null) cluster.run = transitionRun(cluster.run, { kind: 'cancelled', by: 'anna' })
    return `run ${cluster.run?.state.kind ?? 'none'}\n`
  },
}
