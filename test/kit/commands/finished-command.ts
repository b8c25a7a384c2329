import { advance } from '../loop-world/advance.ts'
import { clusterNamed } from '../loop-world/world.ts'
import { applyCommand } from './apply-command.ts'
import { type Command, takeLog } from './command.ts'

/** Longer than any cluster needs to come up when nothing fails. */
const AMPLE_MS = 3_600_000

/**
 * Creates the cluster from the spec in the command's body, for scenarios that start with a running cluster.
 * Prints the log only if the run doesn't finish.
 */
export const finishedCommand: Command = {
  name: 'finished',
  example: 'finished',
  run: (world, call) => {
    const told = applyCommand.run(world, call)
    advance(world, AMPLE_MS)
    const { name, run } = clusterNamed(world, undefined)
    const log = takeLog(world)
    return run?.state.kind === 'done' ? `${name} is up\n` : `${told}${log}`
  },
}
