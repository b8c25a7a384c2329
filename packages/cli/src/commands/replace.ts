import { addApprovalOptions, type ApprovalOptions, executePlan } from '../actions/execute-plan.ts'
import { nounArgument } from '../input/nouns.ts'
import { type CliCommand, isTopLevel } from '../command.ts'
import { nameArgument } from '../input/arguments.ts'

/** `drover host replace NAME [--with HOST]`, `drover replace host …` */
export const replace: CliCommand = (command, io) => {
  if (isTopLevel(command)) command.addArgument(nounArgument('host', ['host']))
  command
    .description('replace a permanently lost host with a free host: the best match, or the one you name')
    .argument('<name>', 'name of the lost host', nameArgument)
    .option('--with <host>', 'the host that takes its place, if the spec names its hosts', nameArgument)
  addApprovalOptions(command)
    .addHelpText('after', '\nExample: drover replace host node-2 --with node-4')
    .action(async () => {
      const name = command.processedArgs.at(-1) as string
      const options = command.opts<ApprovalOptions & { readonly with?: string }>()
      const plan = await io.client().call('host.replace', {
        params: { name },
        body: options.with === undefined ? {} : { with: options.with },
      })
      await executePlan(io, plan, options)
    })
}
