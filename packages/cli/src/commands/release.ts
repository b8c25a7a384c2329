import { Argument } from 'commander'
import { addApprovalOptions, type ApprovalOptions, executePlan } from '../actions/execute-plan.ts'
import type { CliCommand } from '../command.ts'
import { nameArgument } from '../input/arguments.ts'

/** `drover release cluster NAME` */
export const release: CliCommand = (command, io) => {
  command.addArgument(new Argument('<what>', 'cluster').choices(['cluster']))
  command
    .description(
      'stop managing a cluster: k3s keeps running on its hosts, with its settings in its own config files',
    )
    .argument('<name>', 'name of the cluster', nameArgument)
    .option('--without <host...>', 'hosts that are permanently lost: nothing is changed on them')
  addApprovalOptions(command)
    .addHelpText('after', '\nExample: drover release cluster home')
    .action(async () => {
      const name = command.processedArgs.at(-1) as string
      const options = command.opts<ApprovalOptions & { readonly without?: string[] }>()
      const plan = await io.client().call('cluster.delete', {
        params: { name },
        body: { confirm: name, release: true, ...(options.without && { without: options.without }) },
      })
      await executePlan(io, plan, options)
    })
}
