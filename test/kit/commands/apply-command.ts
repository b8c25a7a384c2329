import { approveCommand } from './approve-command.ts'
import type { ScenarioCommand } from './command.ts'
import { planSpecCommand } from './spec-command.ts'

/**
 * Plans and approves the spec in the command's body without printing the plan, for scenarios that test what
 * happens afterwards.
 */
export const applyCommand: ScenarioCommand = {
  name: 'apply',
  example: 'apply',
  run: (harness, call) => {
    const planOutput = planSpecCommand.run(harness, call)
    const answer = approveCommand.run(harness, { words: [], body: '' })
    return answer.startsWith('approved') ? answer : `${planOutput}${answer}`
  },
}
