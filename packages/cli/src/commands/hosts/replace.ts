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
import { addSshOptions, commandLineOf, listOption, type SshOptions } from '../../up/options.ts'
import { enrolOverSsh, parseReplacement, replaceHosts, type ReplaceOptions } from '../../up/replace-host.ts'
import { withSession } from '../../up/session.ts'
import { addConsentOptions } from '../../actions/recovery-consent.ts'

type Options = Omit<ReplaceOptions, 'enrol'> & SshOptions & { readonly recoveryKeyFile?: string }

const HELP = `
If the coordinator was on a lost host, this restores it first. Without a quorum, it restores the newest snapshot.
Once approved, the recovery goes on without this command. That ends when the pods of the restored volumes are
ready; without a terminal, it needs --wait for that. To follow it again, run it again.

Example: drover replace host node-2 --with root@10.0.0.14
         drover replace host node-2 node-3 --shrink`

/** A script that gives no recovery key gets the usual error instead. */
const mustRestoreCoordinator = async (io: Io, { recoveryKeyFile }: Options): Promise<boolean> =>
  (io.isTerminal || recoveryKeyFile !== undefined) &&
  (await io.client().call('health.read').catch(asProblem)) instanceof UnreachableError

/** `drover replace host NAME… [--with HOST]…` */
export const replace: CliCommand = (command, io) => {
  command.addArgument(nounArgument('host', ['host']))
  command
    .description('replace permanently lost hosts, or go on without them, and restore their volumes')
    .argument('<name...>', 'names of the lost hosts', (text, before?: readonly string[]) => [
      ...(before ?? []),
      nameArgument(text),
    ])
    .addOption(
      listOption(
        '--with <host>',
        'the host that takes the place of one, or the ssh login of a new machine',
        parseReplacement,
      ),
    )
    .addOption(
      new Option(
        '--shrink',
        'if no host is free, go on with those that remain; --yes alone refuses that',
      ).implies({ wait: true }),
    )
    .option('-f, --file <file>', 'the spec file to update, if it is the approved one (default: CLUSTER.yaml)')
    .option(...RECOVERY_KEY_OPTION)
    .option('--no-restore', "for a template's box: start with an empty cluster instead of its newest backup")
    .option('--confirm <name>', "with --no-restore, the cluster's name, instead of typing it when asked")
  addConsentOptions(addApprovalOptions(addSshOptions(command)))
    .addHelpText('after', HELP)
    .action(async () => {
      const names = command.processedArgs.at(-1) as readonly string[]
      const options = command.opts<Options>()
      const commandLine = commandLineOf(command, ['replace', 'host', ...names])
      if (await mustRestoreCoordinator(io, options))
        return withSession(io, { options, commandLine }, (session) =>
          replaceCoordinatorHost(session, names, { ...options, json: io.json }),
        )
      const enrol = (login: string): Promise<string> =>
        withSession(io, { options, commandLine }, (session) =>
          enrolOverSsh(session, login, session.progress.io),
        )
      await replaceHosts(io, names, { ...options, enrol })
    })
}
