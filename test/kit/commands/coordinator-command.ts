import { hostNamed } from '../loop-world/world.ts'
import type { Command } from './command.ts'

/** Sets the host that the coordinator runs on, using port 8443. */
export const coordinatorCommand: Command = {
  name: 'coordinator',
  example: 'coordinator one',
  run: (world, { words: [name = ''] }) => {
    world.coordinatorOn = hostNamed(world, name)
    return ''
  },
}
