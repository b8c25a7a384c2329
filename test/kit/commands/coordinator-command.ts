import { hostNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

/** Sets the host that the coordinator runs on, using port 8443. */
export const setCoordinatorHostCommand: ScenarioCommand = {
  name: 'coordinator',
  example: 'coordinator one',
  run: (harness, { words: [name = ''] }) => {
    harness.coordinatorOn = hostNamed(harness, name)
    return ''
  },
}
