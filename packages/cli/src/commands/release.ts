import { Argument } from 'commander'
import { type Approving, carryOut, WAIT, YES } from '../carry-out.ts'
import type { CliCommand } from '../command.ts'
import { STEPS_OPTION } from '../show-plan.ts'
import { nameArgument } from './describe.ts'

/** `drover release cluster NAME` */
export const release: CliCommand = (program, io) => {
  program
    .command('release')
    .description(
      'give a cluster back: k3s keeps running on its hosts, with its settings in its own files, and Drover no longer manages it',
    )
    .addArgument(new Argument('<what>', 'cluster').choices(['cluster']))
    .argument('<name>', 'name of the cluster', nameArgument)
    .option('--without <host...>', 'hosts that are permanently lost: nothing is changed on them')
    .option(...STEPS_OPTION)
    .option(...YES)
    .option(...WAIT)
    .action(async (_what: string, name: string, options: Approving & { readonly without?: string[] }) =>
      carryOut(
        io,
        await io.client().call('cluster.delete', {
          params: { name },
          body: { confirm: name, release: true, ...(options.without && { without: options.without }) },
        }),
        options,
      ),
    )
}
