import { Option } from 'commander'
import { addApprovalOptions } from '../../actions/execute-plan.ts'
import { asProblem } from '../../cli-error.ts'
import { UnreachableError } from '../../client/connect.ts'
import { RECOVERY_KEY_OPTION } from '../../coordinator/recovery-key.ts'
import { replaceCoordinatorHost } from '../../coordinator/replace-coordinator-host.ts'
import { nounArgument } from '../../input/nouns.ts'
import type { CliCommand } from '../../command.ts'
import { nameArgument } from '../../input/arguments.ts'
import type { Io } from '../../io.ts'
import { addSshOptions, commandLineOf, type SshOptions } from '../../up/options.ts'
import { enrolOverSsh, parseReplacement, replaceHost, type ReplaceOptions } from '../../up/replace-host.ts'
import { withSession } from '../../up/session.ts'

type Options = Omit<ReplaceOptions, 'enrol'> & SshOptions & { readonly recoveryKeyFile?: string }

const HELP = `
If the coordinator was on that host, this restores it first. It ends when the pods of the restored volumes are
ready; without a terminal, that needs --wait. To continue after an interruption, run it again.

Example: drover replace host node-2 --with root@10.0.0.14`

/** A script that gives no recovery key gets the usual error instead. */
const mustRestoreCoordinator = async (io: Io, { recoveryKeyFile }: Options): Promise<boolean> =>
  (io.isTerminal || recoveryKeyFile !== undefined) &&
  (await io.client().call('health.read').catch(asProblem)) instanceof UnreachableError

/** `drover replace host NAME [--with HOST]` */
export const replace: CliCommand = (command, io) => {
  command.addArgument(nounArgument('host', ['host']))
  command
    .description('replace a permanently lost host, or go on without it, and restore its volumes')
    .argument('<name>', 'name of the lost host', nameArgument)
    .option(
      '--with <host>',
      'the host that takes its place, or the ssh login of a new machine',
      parseReplacement,
    )
    .addOption(
      new Option('--shrink', 'if no host is free, go on with those that remain; --yes alone refuses that')
        .conflicts('with')
        .implies({ wait: true }),
    )
    .option(...RECOVERY_KEY_OPTION)
    .option('--no-restore', "for a template's box: start with an empty cluster instead of its newest backup")
    .option('--confirm <name>', "with --no-restore, the cluster's name, instead of typing it when asked")
  addApprovalOptions(addSshOptions(command))
    .addHelpText('after', HELP)
    .action(async () => {
      const name = command.processedArgs.at(-1) as string
      const options = command.opts<Options>()
      const commandLine = commandLineOf(command, ['replace', 'host', name])
      if (await mustRestoreCoordinator(io, options))
        return withSession(io, { options, commandLine }, (session) =>
          replaceCoordinatorHost(session, name, { ...options, json: io.json }),
        )
      const enrol = (login: string): Promise<string> =>
        withSession(io, { options, commandLine }, (session) =>
          enrolOverSsh(session, login, session.progress.io),
        )
      await replaceHost(io, name, { ...options, enrol })
    })
}
