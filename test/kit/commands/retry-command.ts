import { transitionRun } from '../../../packages/coordinator/src/core/run/run.ts'
import { clusterNamed } from '../loop-world/world.ts'
import type { Command } from './command.ts'

/** Resumes a run that was cancelled, failed or needs attention. All wait timers restart. */
export const retryCommand: Command = {
  name: 'retry',
  example: 'retry home',
  run: (world, { words: [name] }) => {
    const cluster = clusterNamed(world, name)
    cluster.waiting = {}
    if (cluster.run !== null) cluster.run = transitionRun(cluster.run, { kind: 'retried' })
    return `run ${cluster.run?.state.kind ?? 'none'}\n`
  },
}
