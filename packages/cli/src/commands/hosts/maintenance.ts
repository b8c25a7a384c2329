import type { Command } from 'commander'
import { formatNameList } from '@drover/protocol'
import {
  DEFAULT_REBOOT_TIMEOUT_MINUTES,
  MAX_REBOOT_TIMEOUT_MINUTES,
  type RebootOptions,
} from '@drover/protocol/maintenance'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { parseDurationMinutes } from '../../input/arguments.ts'
import { addRolloutOptions, hasRolloutOptions, type RolloutOptions } from '../../input/rollout-options.ts'
import type { Io } from '../../io.ts'
import { rebootFreeHost } from '../../maintenance/reboot-free-host.ts'
import { rebootMany } from '../../maintenance/reboot-many.ts'
import { type MaintenanceFlags, runMaintenancePlan } from '../../maintenance/run-plan.ts'
import { type ClusterTarget, hostsField, resolveTargets, type Targets } from '../../maintenance/targets.ts'
import { addApprovalOptions } from '../../actions/execute-plan.ts'

const addSharedOptions = (command: Command): Command =>
  addApprovalOptions(command.option('--dry-run', 'only show what would be done'))

const requireOneCluster = async (io: Io, verb: string, names: readonly string[]): Promise<ClusterTarget> => {
  const { clusters, free } = await resolveTargets(io, verb, names)
  const [cluster, other] = clusters
  const [host] = free
  if (host !== undefined || cluster === undefined)
    throw new CliError(1, `${String(host?.name)} is in no cluster, so it has no Node to ${verb}`, {
      remedy: 'To see which cluster each host is in: drover get hosts',
    })
  if (other !== undefined)
    throw new CliError(
      2,
      `these hosts are in several clusters: ${formatNameList(clusters.map(({ name }) => name))}`,
      {
        remedy: `Run drover ${verb} once for each cluster.`,
      },
    )
  return cluster
}

/** `drover drain HOST…|CLUSTER` */
export const drain: CliCommand = (command, io) => {
  addSharedOptions(
    command
      .description('evict the pods of hosts, and keep their Nodes cordoned until you uncordon them')
      .argument('<host-or-cluster...>', 'hosts of one cluster, or the cluster'),
  )
    .addHelpText('after', '\nExample: drover drain node-2\nDaemonSet pods stay, and emptyDir data is lost.')
    .action(async (names: string[], flags: MaintenanceFlags) => {
      const cluster = await requireOneCluster(io, 'drain', names)
      const body = { ...hostsField(cluster), dryRun: flags.dryRun }
      const plan = await io.client().call('maintenance.drain', { params: { name: cluster.name }, body })
      await runMaintenancePlan(io, plan, { ...flags, nothing: 'Nothing is left to drain.' })
    })
}

/** `drover uncordon HOST…|CLUSTER` */
export const uncordon: CliCommand = (command, io) => {
  addSharedOptions(
    command
      .description('let the Nodes of hosts accept pods again, whoever cordoned them')
      .argument('<host-or-cluster...>', 'hosts of one cluster, or the cluster'),
  )
    .addHelpText(
      'after',
      '\nExample: drover uncordon node-2\nIt asks for approval only if its plan has a warning.',
    )
    .action(async (names: string[], flags: MaintenanceFlags) => {
      const cluster = await requireOneCluster(io, 'uncordon', names)
      const body = { ...hostsField(cluster), dryRun: flags.dryRun }
      const plan = await io.client().call('maintenance.uncordon', { params: { name: cluster.name }, body })
      const yes = flags.yes === true || plan.findings.length === 0
      await runMaintenancePlan(io, plan, {
        ...flags,
        yes,
        nothing: 'Nothing to do: none of these Nodes is cordoned.',
      })
    })
}

type RebootFlags = MaintenanceFlags &
  RolloutOptions & {
    readonly all?: boolean
    readonly ifNeeded?: boolean
    readonly drain: boolean
    readonly inWindow?: boolean
    readonly timeout?: number
  }

const parseTimeout = (text: string): number => {
  const minutes = parseDurationMinutes(text)
  if (minutes <= MAX_REBOOT_TIMEOUT_MINUTES) return minutes
  throw new CliError(2, `--timeout ${text} is too long: use at most 1d`)
}

const resolveRebootTargets = (
  io: Io,
  names: readonly string[],
  { all = false }: RebootFlags,
): Promise<Targets> => {
  if (all === (names.length === 0)) return resolveTargets(io, 'reboot', all ? 'all' : names)
  throw new CliError(2, all ? '--all takes no names' : 'name the hosts or clusters to reboot, or add --all', {
    remedy: 'To see them: drover get hosts',
  })
}

const assertFlagsApply = ({ free: [host] }: Targets, isRollout: boolean, flags: RebootFlags): void => {
  if (host !== undefined && flags.inWindow === true)
    throw new CliError(2, `${host.name} is in no cluster, so it has no upgrade window`, {
      remedy: 'Name only clusters and their hosts, or leave out --in-window.',
    })
  if (!isRollout && hasRolloutOptions(flags))
    throw new CliError(2, '--canary, --wave-size and --wave-wait are for several clusters', {
      remedy:
        "Leave them out. Within a cluster, the spec's upgrade.batch sets how many agents reboot together.",
    })
}

const runReboot = async (io: Io, names: readonly string[], flags: RebootFlags): Promise<void> => {
  const targets = await resolveRebootTargets(io, names, flags)
  const { ifNeeded, drain: drains, inWindow, timeout: timeoutMinutes, dryRun } = flags
  const options: RebootOptions = { ifNeeded, drain: drains, inWindow, timeoutMinutes }
  const isRollout = flags.all === true || targets.clusters.length + targets.free.length > 1
  assertFlagsApply(targets, isRollout, flags)
  const [cluster] = targets.clusters
  const [host] = targets.free
  if (isRollout) return rebootMany(io, targets, { ...flags, options })
  if (cluster === undefined) return rebootFreeHost(io, host?.name ?? '', flags)
  const body = { ...hostsField(cluster), ...options, dryRun }
  const plan = await io.client().call('maintenance.reboot', { params: { name: cluster.name }, body })
  const nothing = ifNeeded === true ? 'No host needs a reboot.' : 'No host can be rebooted.'
  return runMaintenancePlan(io, plan, { ...flags, nothing })
}

/** `drover reboot HOST…|CLUSTER…|--all` */
export const reboot: CliCommand = (command, io) => {
  command
    .description(
      'drain, reboot and uncordon hosts: servers one at a time with the etcd leader last, then agents',
    )
    .argument('[host-or-cluster...]', 'hosts or clusters')
    .option('--all', 'all clusters, and all hosts that are in none')
    .option('--if-needed', 'only hosts that report a pending reboot')
    .option('--no-drain', "don't evict pods first")
    .option('--in-window', "begin with each host only inside the spec's upgrade.window")
    .option(
      '--timeout <time>',
      `how long a host may take to return, and then to become healthy (default: ${String(DEFAULT_REBOOT_TIMEOUT_MINUTES)}m)`,
      parseTimeout,
    )
  addSharedOptions(addRolloutOptions(command))
    .addHelpText(
      'after',
      '\nExample: drover reboot home --if-needed\nSeveral clusters are rebooted as a rollout: a canary first, then waves.',
    )
    .action((names: string[], flags: RebootFlags) => runReboot(io, names, flags))
}
