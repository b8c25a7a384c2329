import type { CliCommand } from '../command.ts'
import { parsePlanId } from '../input/arguments.ts'
import { printResult } from '../output.ts'

/** `drover discard PLAN` */
export const discard: CliCommand = (command, io) => {
  command
    .description('discard a plan that is waiting for approval')
    .argument('<plan>', 'ID of the plan', parsePlanId)
    .addHelpText('after', '\nExample: drover discard fc-abcdefghijklmnop')
    .action(async (id: string) => {
      const discarded = await io.client().call('forecast.discard', { params: { id } })
      printResult(io, discarded, `Plan ${id} is discarded; ${discarded.cluster} stays as it is.\n`)
    })
}
