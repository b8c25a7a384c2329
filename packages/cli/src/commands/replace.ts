import { Argument } from 'commander'
import { type ApprovalOptions, executePlan, WAIT_OPTION, YES_OPTION } from '../actions/execute-plan.ts'
import type { CliCommand } from '../command.ts'
import { STEPS_OPTION } from '../actions/print-plan.ts'
import { nameArgument } from './describe.ts'

/** `drover replace host NAME [--with HOST]` */
export const replace: CliCommand = (program, io) => {
  program
    .command('replace')
    .description(
      'take a host that is gone for good out of its cluster, and put a free host in its place: the one that fits best, or the one you name',
    )
    .addArgument(new Argument('<what>', 'host').choices(['host']))
    .argument('<name>', 'name of the host that is gone', nameArgument)
    .option('--with <host>', 'the host that takes its place, if the spec names its hosts', nameArgument)
    .option(...STEPS_OPTION)
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .action(async (_what: string, name: string, options: ApprovalOptions & { readonly with?: string }) => {
      const plan = await io.client().call('host.replace', {
        params: { name },
        body: options.with === undefined ? {} : { with: options.with },
      })
      await executePlan(io, plan, options)
    })
}
