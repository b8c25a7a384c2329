import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { finishRecovery } from '../../coordinator/finish-recovery.ts'
import { recoverCoordinator } from '../../coordinator/restore.ts'
import type { RestoreOptions } from '../../coordinator/restore-newest.ts'
import { printResult } from '../../output.ts'
import { addSshOptions, commandLineOf, listOption, parseAdvertise } from '../../up/options.ts'
import { tunnelCommands, tunnelLines } from '../../up/report.ts'
import { withSession } from '../../up/session.ts'
import { YES_OPTION } from '../../input/shared-options.ts'

const parseKeyFile = (text: string): string => {
  if (!/AGE-SECRET-KEY-1/i.test(text)) return text
  throw new CliError(2, '--recovery-key-file takes a file, because other users can see arguments', {
    remedy: 'Leave it out, and paste the key when asked.',
  })
}

const HELP = `
If the coordinator's machine is up, this starts its service. Otherwise it restores the newest authentic backup on
a host that has it, and updates your profile. It refuses while the coordinator answers you or one of the hosts.
The recovery key stays on this machine.

Example: drover coordinator restore`

/** `drover coordinator restore [HOST…]` */
export const restoreCoordinator: CliCommand = (command, io) => {
  command
    .description('bring back a coordinator that is down or lost, over ssh')
    .argument('[host...]', 'hosts to search, as you name them to ssh (default: those enrolled from here)')
    .option(
      '--recovery-key-file <file>',
      'read the recovery key from this file instead of asking',
      parseKeyFile,
    )
    .option('--without <host...>', "hosts to leave out, because they are faulty or you don't trust them")
    .addOption(
      listOption('--advertise <address>', 'where hosts reach the restored coordinator', parseAdvertise),
    )
  addSshOptions(command)
    .option(...YES_OPTION)
    .addHelpText('after', HELP)
    .action((names: readonly string[], options: RestoreOptions) => {
      const commandLine = commandLineOf(command, ['coordinator', 'restore', ...names])
      return withSession(io, { options, commandLine }, async (session) => {
        const { coordinator, host, backup } = await recoverCoordinator(session, names, options)
        const done = `The coordinator is running on ${host.label}, and your profile uses it at ${coordinator.url}.`
        for (const line of [done, ...tunnelLines({ coordinator })]) session.progress.print(line)
        printResult(io, {
          coordinator: coordinator.url,
          host: host.label,
          backup,
          tunnels: tunnelCommands({ coordinator }),
        })
        await finishRecovery(session, coordinator.io, options.yes === true)
      })
    })
}
