import type { Command } from 'commander'
import { ClusterNameSchema, NEWEST_KNOWN_K3S_MINOR } from '@drover/protocol'
import { RECOVERY_KEY_FILE_OPTION } from '../actions/create-recovery-key.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { backupFolderOption, setUpBackupFolder } from '../coordinator/set-up-backup-folder.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { bringUp } from '../up/bring-up.ts'
import { startFirstSnapshot } from '../up/first-snapshot.ts'
import { readK3sFiles } from '../up/k3s-files.ts'
import { parseK3sVersion } from '../up/k3s-version.ts'
import { parseNetworkOption } from '../up/node-network.ts'
import {
  addHostOptions,
  commandLineOf,
  listOption,
  parseAdvertise,
  parseServers,
  type UpOptions,
} from '../up/options.ts'
import { reportCluster } from '../up/report.ts'
import { withSession } from '../up/session.ts'
import { addAlertOptions, checkAlertOptions, setUpAlerts } from '../up/set-up-alerts.ts'
import { checkKubeconfig, setUpKubectl } from '../up/set-up-kubectl.ts'
import { awaitReadiness } from '../follow/await-readiness.ts'
import { VERBOSE_OPTION } from '../follow/follow-run.ts'

const parseName = (text: string): string => {
  const { error } = ClusterNameSchema.safeParse(text)
  if (error === undefined) return text
  throw new CliError(2, `--name ${JSON.stringify(text.slice(0, 100))}: ${error.issues[0]?.message ?? ''}`, {
    remedy: 'Use a name such as home or prod-1.',
  })
}

const checkOptions = ({ file }: UpOptions): void => {
  if (file === '-')
    throw new CliError(2, 'drover up keeps the spec in a file, not on standard input', {
      remedy: 'Name the file: --file home.yaml',
    })
}

const run = async (io: Io, command: Command, names: readonly string[]): Promise<void> => {
  const options = command.opts<UpOptions>()
  const commandLineFor = (hosts: readonly string[]): string => commandLineOf(command, ['up', ...hosts])
  const commandLine = commandLineFor(names)
  checkOptions(options)
  checkAlertOptions(options)
  checkKubeconfig(commandLine)
  await withSession(io, { options, commandLine }, async (session) => {
    const files = await readK3sFiles(options)
    const result = await bringUp(session, { names, options, files, commandLineFor })
    const { coordinator, target, hosts, earlyKubeconfig } = result
    const kubectl = await setUpKubectl(session, coordinator.io, {
      name: target.name,
      hosts,
      earlyKubeconfig,
      isAdmin: options.adminKubeconfig,
    })
    const awaitFirstSnapshot = await startFirstSnapshot(session, result)
    const alerts = await setUpAlerts(coordinator.io, options)
    const folder = await setUpBackupFolder(session, coordinator.io, options)
    // This comes last, because the pods start meanwhile, and a user needs kubectl to see why one doesn't.
    session.ifInterrupted(`${target.name} is still starting. To watch it: drover status ${target.name}`)
    session.progress.stage("Waiting for DNS and k3s's components")
    await awaitReadiness(coordinator.io, target.name, { hasDisplay: true })
    await awaitFirstSnapshot()
    const { lines, json } = await reportCluster(result, kubectl, [...folder, ...alerts])
    for (const line of lines) session.progress.print(line)
    printResult(io, json)
  })
}

/** `drover up HOST…` */
export const up: CliCommand = (command, io) => {
  command
    .description('create a cluster on machines that you can reach with ssh')
    .option('--name <name>', "the cluster's name (default: home)", parseName)
    .option('-f, --file <file>', 'the spec to write, or to use if it exists (default: NAME.yaml)')
    .option(
      '--servers <n>',
      'how many servers the cluster has; an existing one grows (default: 1, or 3 from three hosts on)',
      parseServers,
    )
    .option(
      '--k3s-version <version>',
      `a release tag or channel (default: ${NEWEST_KNOWN_K3S_MINOR}, the newest tested)`,
      parseK3sVersion('--k3s-version'),
    )
    .addOption(listOption('--k3s-binary <file>', "k3s binary, for hosts that can't download it"))
    .addOption(listOption('--k3s-images <file>', "image archive, for hosts that can't pull images"))
    .addOption(listOption('--advertise <address>', 'where hosts reach a new coordinator', parseAdvertise))
    .option(
      '--network <interface|cidr>',
      "the network between a new cluster's nodes, such as a VPN's",
      parseNetworkOption,
    )
    .option('--no-firewall', "add no firewall to a new cluster, and open no port in the hosts' own")
    .option('--no-wireguard', "don't encrypt a new cluster's pod traffic between public addresses")
    .option('--no-traefik', "leave out a new cluster's ingress, so that ports 80 and 443 stay as they are")
    .option(
      '--admin-kubeconfig',
      "merge k3s's admin kubeconfig, which outlives your token and can't be revoked",
    )
    .option(
      '--reboot',
      'if a host needs a boot option, as a Raspberry Pi does, set it and reboot the host without asking',
    )
    .option('--adopt', 'take over the k3s cluster that already runs on the hosts')
    .addOption(backupFolderOption())
    .option(...RECOVERY_KEY_FILE_OPTION)
    .option(...VERBOSE_OPTION)
  addHostOptions(
    addAlertOptions(command),
    "host that runs, or gets, the coordinator (default: your profile's, else the first host)",
  )
    .addHelpText(
      'after',
      '\nIt installs the coordinator, enrols the hosts, writes a spec, applies it and merges the kubeconfig.\nRun it again to continue, or with more hosts to add them.\n\nExample: drover up root@10.0.0.11 root@10.0.0.12 root@10.0.0.13\n         drover up root@10.0.0.13 --servers 3',
    )
    .action((names: readonly string[]) => run(io, command, names))
}
