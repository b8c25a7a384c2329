import { advanceHarness } from '../planner-harness/advance.ts'
import { type ScenarioCommand, drainHarnessLog } from './command.ts'

/** Runs the reconcile loop for the given number of seconds, even if nothing is left to do. */
export const sleepCommand: ScenarioCommand = {
  name: 'sleep',
  example: 'sleep 60',
  run: (harness, { words: [seconds = '60'] }) => {
    advanceHarness(harness, Number(seconds) * 1000, true)
    return drainHarnessLog(harness)
  },
}
