import { type ApprovalOptions, executePlan, WAIT_OPTION, YES_OPTION } from '../actions/execute-plan.ts'
import { nounArgument } from '../input/nouns.ts'
import type { CliCommand } from '../command.ts'
import { STEPS_OPTION } from '../actions/print-plan.ts'
import { nameArgument, outputOption } from '../input/arguments.ts'
import { VERBOSE_OPTION } from '../follow/follow-run.ts'

/** `drover replace host NAME [--with HOST]` */
export const replace: CliCommand = (program, io) => {
  program
    .command('replace')
    .description('replace a permanently lost host with a free host: the best match, or the one you name')
    .addArgument(nounArgument('host', ['host']))
    .argument('<name>', 'name of the lost host', nameArgument)
    .option('--with <host>', 'the host that takes its place, if the spec names its hosts', nameArgument)
    .option(...STEPS_OPTION)
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .addOption(outputOption())
    .addHelpText('after', '\nExample: drover replace host node-2 --with node-4')
    .action(async (_what: string, name: string, options: ApprovalOptions & { readonly with?: string }) => {
      const plan = await io.client().call('host.replace', {
        params: { name },
        body: options.with === undefined ? {} : { with: options.with },
      })
      await executePlan(io, plan, options)
    })
}
