import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { RECOVERY_KEY_OPTION } from '../../coordinator/recovery-key.ts'
import { nameArgument } from '../../input/arguments.ts'
import { YES_OPTION } from '../../input/shared-options.ts'
import { addBucketOptions } from '../../input/target-options.ts'
import { printResult } from '../../output.ts'
import type { SiteOptions } from '../../site/options.ts'
import { useTemporaryProfile } from '../../site/rehearsal.ts'
import { restoreSite } from '../../site/restore-site.ts'
import { addSshOptions, commandLineOf, listOption, parseAdvertise } from '../../up/options.ts'
import { withSession } from '../../up/session.ts'
import { checkKubeconfig } from '../../up/set-up-kubectl.ts'
import { addConsentOptions } from '../../actions/recovery-consent.ts'

const HELP = `
It restores the coordinator on the first host, then the cluster and its volumes, and ends when their pods are ready.
The hosts may be fewer than before, and have other addresses. The recovery key stays on this machine.
Once approved, the recovery goes on without this command. To follow it again, or after an earlier interruption,
run it again.

Example: drover restore-site root@10.0.0.21 --from s3://backups/drover --credentials-file s3.env`

const checkOptions = (names: readonly string[], { rehearse, workloads }: SiteOptions): void => {
  if (rehearse === true && names.length > 1)
    throw new CliError(2, 'a rehearsal uses one spare machine', { remedy: 'Name only one host.' })
  if (rehearse !== true && workloads === true)
    throw new CliError(2, '--workloads is only for a rehearsal', {
      remedy: 'Add --rehearse, or leave it out.',
    })
}

/** `drover restore-site HOST… --from URL` */
export const restoreSiteCommand: CliCommand = (command, io) => {
  command
    .description('restore a lost site onto new machines, from its off-site backups')
    .argument('<host...>', 'the new machines, as you name them to ssh')
    .requiredOption('--from <url>', 's3://BUCKET/PREFIX, or a folder on the first host or on this machine')
    .option(...RECOVERY_KEY_OPTION)
    .option('--name <name>', 'the cluster to restore, if there are several', nameArgument)
    .addOption(
      listOption('--advertise <address>', 'where hosts reach the restored coordinator', parseAdvertise),
    )
    .option('--rehearse', 'restore a copy onto one spare machine while the real site runs')
    .option('--workloads', "in a rehearsal, also start the copy's pods, which have real secrets")
  addConsentOptions(addSshOptions(addBucketOptions(command)))
    .option(...YES_OPTION)
    .addHelpText('after', HELP)
    .action((names: readonly string[], options: SiteOptions) => {
      const commandLine = commandLineOf(command, ['restore-site', ...names])
      checkOptions(names, options)
      if (options.rehearse === true) useTemporaryProfile()
      else checkKubeconfig(commandLine)
      return withSession(io, { options, commandLine }, async (session) =>
        printResult(io, await restoreSite(session, names, options)),
      )
    })
}
