import { advance } from '../loop-world/advance.ts'
import { type Command, takeLog } from './command.ts'

/** Runs the reconcile loop for the given number of seconds (default 900), or until nothing is left to do. */
export const runCommand: Command = {
  name: 'run',
  example: 'run 60',
  run: (world, { words: [seconds = '900'] }) => {
    advance(world, Number(seconds) * 1000)
    return takeLog(world)
  },
}
