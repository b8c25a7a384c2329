import { Option } from 'commander'
import { KUBECONFIG_MINUTES, KUBERNETES_ROLES } from '@drover/protocol/kubeconfig'
import { getKubeconfig, type KubeconfigOptions } from '../direct/get-kubeconfig.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { nameArgument, parseDurationMinutes } from '../input/arguments.ts'
import { addClusterArgument } from '../input/cluster-argument.ts'
import type { Io } from '../io.ts'
import { kubeconfigListing, revokePersonalKubeconfigs } from '../kubeconfig/personal-kubeconfig.ts'
import { renderList } from '../render/text/list-output.ts'
import { printResult } from '../output.ts'

/** With either option, the command lists or revokes kubeconfigs instead of fetching a kubeconfig. */
type ListOptions = { readonly list?: boolean; readonly revoke?: string }

const parseLifetime = (text: string): number => {
  const minutes = parseDurationMinutes(text)
  if (minutes >= KUBECONFIG_MINUTES.min && minutes <= KUBECONFIG_MINUTES.max) return minutes
  throw new CliError(2, `a personal kubeconfig can't last ${text}: use --for with 10m to 7d`)
}

const parsePath = (text: string): string => {
  if (text !== '' && text !== '-') return text
  throw new CliError(2, '--to needs the name of a file: leave it out to print the kubeconfig')
}

const run = async (io: Io, cluster: string, options: KubeconfigOptions & ListOptions): Promise<void> => {
  const { list, revoke } = options
  if (list !== true && revoke === undefined) return getKubeconfig(io, cluster, options)
  const kubeconfigs =
    revoke === undefined
      ? await io.client().call('kubeconfig.list', { params: { name: cluster } })
      : await revokePersonalKubeconfigs(io, cluster, revoke)
  printResult(io, kubeconfigs, renderList(kubeconfigs, kubeconfigListing(cluster, io.now()), 'table'))
}

const FOR_GETTING = [
  'adminKubeconfig',
  'everyday',
  'merge',
  'failover',
  'to',
  'server',
  'role',
  'user',
  'for',
]

const EXAMPLES = `
By default, an admin gets a revocable kubeconfig that lasts as long as their token, and others get --role view.

Example: drover kubeconfig home --merge
Example: drover kubeconfig home --failover
Example: drover kubeconfig home --role view --user anna --for 2h --to anna.kubeconfig
Example: drover kubeconfig home --revoke anna`

export const kubeconfig: CliCommand = (command, io) => {
  command.hook('preAction', ({ args }) => {
    const { revoke } = command.opts<ListOptions>()
    if (revoke !== undefined && args.length === 0)
      throw new CliError(2, 'which cluster? drover kubeconfig CLUSTER --revoke ID-OR-USER')
  })
  addClusterArgument(command, io)
    .description('get, list or revoke kubeconfigs of a cluster')
    .addOption(
      new Option('--everyday', 'like --merge, but fail unless you are an admin')
        .implies({ merge: true })
        .conflicts(['role', 'user', 'for']),
    )
    .option('--merge', 'add it to $KUBECONFIG or ~/.kube/config, and switch to its context')
    .addOption(
      new Option(
        '--failover',
        'merge a context that switches to another server if one fails, and can use the relay; it needs drover',
      ).conflicts('server'),
    )
    .option('--no-failover', 'with --merge, replace such a context with a plain one')
    .option(
      '--to <file>',
      'write it to this file, with mode 0600; with --merge, add it to this file',
      parsePath,
    )
    .addOption(
      new Option('--role <role>', 'get a personal, revocable kubeconfig; admin is cluster-admin').choices(
        KUBERNETES_ROLES,
      ),
    )
    .option('--user <name>', 'who the personal kubeconfig is for (default: you; others need the role admin)')
    .option('--for <duration>', 'how long it lasts, from 10m to 7d (default: 8h)', parseLifetime)
    .option(
      '--server <host>',
      'connect through this server, and use its address instead of the API endpoint',
      nameArgument,
    )
    .addOption(
      new Option(
        '--admin-kubeconfig',
        "for emergencies: get k3s's admin kubeconfig, which can't be revoked",
      ).conflicts(['everyday', 'role', 'user', 'for']),
    )
    .addOption(new Option('--list', 'list the personal kubeconfigs').conflicts([...FOR_GETTING, 'revoke']))
    .addOption(
      new Option('--revoke <id-or-user>', 'revoke a personal kubeconfig, or all of one user').conflicts(
        FOR_GETTING,
      ),
    )
    .addHelpText('after', EXAMPLES)
    .action((cluster: string, options: KubeconfigOptions & ListOptions) => run(io, cluster, options))
}
