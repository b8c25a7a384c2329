import process from 'node:process'
import { absolutePath } from '../host/path.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { endTrial } from '../steps/self-update/rollback-timer.ts'

/** The `end-trial FROM TO MARKER` command, which the rollback timer of an update runs. */
export const runEndTrialCommand = async (args: readonly string[]): Promise<number> => {
  const [from = '', to = '', marker = ''] = args
  if (args.length !== 3) throw new RangeError('usage: end-trial FROM TO MARKER')
  process.stdout.write(`${await endTrial(createRealHost(), { from, to, marker: absolutePath(marker) })}\n`)
  return 0
}
