import { Argument } from 'commander'
import { type ApprovalOptions, executePlan, WAIT_OPTION, YES_OPTION } from '../actions/execute-plan.ts'
import type { CliCommand } from '../command.ts'
import { STEPS_OPTION } from '../actions/print-plan.ts'
import { nameArgument, outputOption } from '../input/arguments.ts'
import { VERBOSE_OPTION } from '../follow/follow-run.ts'

/** `drover release cluster NAME` */
export const release: CliCommand = (program, io) => {
  program
    .command('release')
    .description(
      'stop managing a cluster: k3s keeps running on its hosts, with its settings in its own config files',
    )
    .addArgument(new Argument('<what>', 'cluster').choices(['cluster']))
    .argument('<name>', 'name of the cluster', nameArgument)
    .option('--without <host...>', 'hosts that are permanently lost: nothing is changed on them')
    .option(...STEPS_OPTION)
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .addOption(outputOption())
    .addHelpText('after', '\nExample: drover release cluster home')
    .action(async (_what: string, name: string, options: ApprovalOptions & { readonly without?: string[] }) =>
      executePlan(
        io,
        await io.client().call('cluster.delete', {
          params: { name },
          body: { confirm: name, release: true, ...(options.without && { without: options.without }) },
        }),
        options,
      ),
    )
}
