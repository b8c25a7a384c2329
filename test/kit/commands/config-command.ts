import { hostNamed } from '../loop-world/world.ts'
import type { Command } from './command.ts'

/** Prints the k3s config drop-in that Drover wrote on a host. */
export const configCommand: Command = {
  name: 'config',
  example: 'config one',
  run: (world, { words: [name = ''] }) =>
    hostNamed(world, name).facts.config?.text.split('\n').slice(1).join('\n') ?? 'no config\n',
}
