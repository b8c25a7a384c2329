import type { CliCommand } from '../../command.ts'
import { finishRecovery } from '../../coordinator/finish-recovery.ts'
import { RECOVERY_KEY_OPTION } from '../../coordinator/recovery-key.ts'
import { recoverCoordinator } from '../../coordinator/restore.ts'
import type { RestoreOptions } from '../../coordinator/restore-newest.ts'
import { printResult } from '../../output.ts'
import { addSshOptions, commandLineOf, listOption, parseAdvertise } from '../../up/options.ts'
import { tunnelCommands, tunnelLines } from '../../up/report.ts'
import { withSession } from '../../up/session.ts'
import { YES_OPTION } from '../../input/shared-options.ts'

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
    .option(...RECOVERY_KEY_OPTION)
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
