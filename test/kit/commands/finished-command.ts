import { advanceHarness } from '../planner-harness/advance.ts'
import { clusterNamed } from '../planner-harness/harness.ts'
import { applyCommand } from './apply-command.ts'
import { type ScenarioCommand, drainHarnessLog } from './command.ts'

/** Longer than any cluster needs to come up when nothing fails. */
const MAX_SETUP_MS = 3_600_000

/**
 * Creates the cluster from the spec in the command's body, for scenarios that start with a running cluster.
 * Prints the log only if the run doesn't finish.
 */
export const createRunningClusterCommand: ScenarioCommand = {
  name: 'finished',
  example: 'finished',
  run: (harness, call) => {
    const applyOutput = applyCommand.run(harness, call)
    advanceHarness(harness, MAX_SETUP_MS)
    const { name, run } = clusterNamed(harness, undefined)
    const log = drainHarnessLog(harness)
    return run?.state.kind === 'done' ? `${name} is up\n` : `${applyOutput}${log}`
  },
}
