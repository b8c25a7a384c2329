import { approveCommand } from './approve-command.ts'
import type { Command } from './command.ts'
import { specCommand } from './spec-command.ts'

/**
 * Plans and approves the spec in the command's body without printing the plan, for scenarios that test what
 * happens afterwards.
 */
export const applyCommand: Command = {
  name: 'apply',
  example: 'apply',
  run: (world, call) => {
    const told = specCommand.run(world, call)
    const answer = approveCommand.run(world, { words: [], body: '' })
    return answer.startsWith('approved') ? answer : `${told}${answer}`
  },
}
