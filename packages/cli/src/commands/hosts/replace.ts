import { addApprovalOptions } from '../../actions/execute-plan.ts'
import type { BoxOptions } from '../../actions/replace-box.ts'
import { nounArgument } from '../../input/nouns.ts'
import { type CliCommand, isTopLevel } from '../../command.ts'
import { nameArgument } from '../../input/arguments.ts'
import { addSshOptions, commandLineOf, type SshOptions } from '../../up/options.ts'
import { enrolOverSsh, parseReplacement, replaceHost } from '../../up/replace-host.ts'
import { withSession } from '../../up/session.ts'

/** `drover host replace NAME [--with HOST]`, `drover replace host …` */
export const replace: CliCommand = (command, io) => {
  if (isTopLevel(command)) command.addArgument(nounArgument('host', ['host']))
  command
    .description('replace a permanently lost host with a free host: the best match, or the one you name')
    .argument('<name>', 'name of the lost host', nameArgument)
    .option(
      '--with <host>',
      'the host that takes its place, or the ssh login of a new machine',
      parseReplacement,
    )
    .option('--no-restore', "for a template's box: start with an empty cluster instead of its newest backup")
    .option('--confirm <name>', "with --no-restore, the cluster's name, instead of typing it when asked")
  addApprovalOptions(addSshOptions(command))
    .addHelpText('after', '\nExample: drover replace host node-2 --with root@10.0.0.14')
    .action(async () => {
      const name = command.processedArgs.at(-1) as string
      const options = command.opts<BoxOptions & SshOptions & { readonly with?: string }>()
      const commandLine = commandLineOf(command, ['replace', 'host', name])
      const enrol = (login: string): Promise<string> =>
        withSession(io, { options, commandLine }, (session) =>
          enrolOverSsh(session, login, session.progress.io),
        )
      await replaceHost(io, name, { ...options, enrol })
    })
}
