import { ErrorCodeSchema } from '@drover/protocol'
import type { ScenarioCommand } from './command.ts'

/** Makes a step fail on a host a given number of times, with a given error code. */
export const failStepCommand: ScenarioCommand = {
  name: 'fail',
  example: 'fail k3s.start two 3 k3s.start',
  run: (harness, { words: [kind = '', host = '', left = '1', code = 'step.tool'] }) => {
    harness.failures.push({ kind, host, left: Number(left), code: ErrorCodeSchema.parse(code) })
    return ''
  },
}
