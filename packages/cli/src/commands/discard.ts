import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'

/** `drover discard PLAN` */
export const discard: CliCommand = (program, io) => {
  program
    .command('discard')
    .description('throw away a plan that is waiting for approval')
    .argument('<plan>', 'ID of the plan')
    .action(async (id: string) => {
      if (!/^fc-[a-z2-7]{16}$/.test(id))
        throw new CliError(2, `${JSON.stringify(id)} isn't the ID of a plan (fc-…); drover status names it`)
      const { cluster } = await io.client().call('forecast.discard', { params: { id } })
      io.out(`Plan ${id} is discarded; ${cluster} stays as it is.\n`)
    })
}
