import type { CliCommand } from '../command.ts'
import { parsePlanId } from '../input/arguments.ts'

/** `drover discard PLAN` */
export const discard: CliCommand = (program, io) => {
  program
    .command('discard')
    .description('discard a plan that is waiting for approval')
    .argument('<plan>', 'ID of the plan', parsePlanId)
    .action(async (id: string) => {
      const { cluster } = await io.client().call('forecast.discard', { params: { id } })
      io.out(`Plan ${id} is discarded; ${cluster} stays as it is.\n`)
    })
}
