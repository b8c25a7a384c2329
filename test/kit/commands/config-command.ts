import { hostNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

/** Prints the k3s config drop-in that Drover wrote on a host. */
export const printK3sConfigCommand: ScenarioCommand = {
  name: 'config',
  example: 'config one',
  run: (harness, { words: [name = ''] }) =>
    hostNamed(harness, name).facts.config?.text.split('\n').slice(1).join('\n') ?? 'no config\n',
}
