import { advanceHarness } from '../planner-harness/advance.ts'
import { type ScenarioCommand, drainHarnessLog } from './command.ts'

/** Runs the reconcile loop for the given number of seconds (default 900), or until nothing is left to do. */
export const runCommand: ScenarioCommand = {
  name: 'run',
  example: 'run 60',
  run: (harness, { words: [seconds = '900'] }) => {
    advanceHarness(harness, Number(seconds) * 1000)
    return drainHarnessLog(harness)
  },
}
