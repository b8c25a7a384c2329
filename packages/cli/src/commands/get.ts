import { Argument, type Command, InvalidArgumentError, Option } from 'commander'
import type { Topology } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { probePorts, contradictsFirewallRules } from '../queries/probe-ports.ts'
import type { Io } from '../io.ts'
import { readAuditedRequests } from '../queries/audit.ts'
import { backupRowsOf, fetchBackupStatus } from '../queries/backups.ts'
import { listConditions } from '../queries/conditions.ts'
import { AUDIT_LISTING } from '../render/resources/audit.ts'
import { renderBackups, renderBackupStatus } from '../render/resources/backups.ts'
import { certificateListing, certificateRows } from '../render/resources/certificates.ts'
import { renderConditionList } from '../render/resources/conditions.ts'
import { renderEtcdMembers } from '../render/resources/etcd.ts'
import { scheduledJobListing } from '../render/resources/scheduled-jobs.ts'
import {
  artifactListing,
  clusterListing,
  hostListing,
  runListing,
  snapshotListing,
  tokenListing,
  type TokenWithOwner,
} from '../render/resources/listings.ts'
import { renderList, type OutputFormat, OUTPUT_FORMATS } from '../render/text/list-output.ts'
import { PROBED_PORT_LISTING, renderPorts } from '../render/resources/ports.ts'
import { notificationChannelListing } from '../render/resources/notification-channels.ts'
import { taskListing } from '../render/resources/tasks.ts'
import { renderTopology } from '../render/resources/topology.ts'
import { renderTopologySvg } from '../render/resources/topology-svg.ts'
import { versionListing } from '../render/resources/versions.ts'
import { nameArgument, parseDurationMinutes } from '../input/arguments.ts'
import { printFormatted } from '../output.ts'

/** Optional filters for a list: cluster, source address and time. */
type ListFilters = {
  readonly cluster?: string | undefined
  readonly from?: string | undefined
  readonly since?: string | undefined
}

type Options = {
  readonly output: OutputFormat | 'svg'
  readonly from?: string
  readonly probe?: true
  readonly since?: string
}

const requireCluster = (kind: string, cluster: string | undefined): string => {
  if (cluster === undefined) throw new CliError(2, `which cluster? drover get ${kind} CLUSTER`)
  return cluster
}

const inCluster = <T extends { readonly cluster: string | null }>(
  all: readonly T[],
  cluster: string | undefined,
): readonly T[] => all.filter((one) => cluster === undefined || one.cluster === cluster)

const fetchTopology = (io: Io, cluster: string | undefined): Promise<Topology> =>
  io.client().call('cluster.topology', { params: { name: requireCluster('topology', cluster) } })

const LISTS: Readonly<Record<string, (io: Io, output: OutputFormat, asked: ListFilters) => Promise<string>>> =
  {
    hosts: async (io, output) =>
      renderList(await io.client().call('host.list'), hostListing(io.now()), output),
    clusters: async (io, output) =>
      renderList(await io.client().call('cluster.list'), clusterListing(io.now()), output),
    conditions: async (io, output, { cluster }) =>
      renderConditionList(await listConditions(io, cluster), output, io.now()),
    runs: async (io, output, { cluster }) => {
      const query = cluster === undefined ? {} : { cluster }
      return renderList(await io.client().call('run.list', { query }), runListing(io.now()), output)
    },
    tokens: async (io, output) => renderList(await fetchTokens(io), tokenListing(io.now()), output),
    artifacts: async (io, output) =>
      renderList(await io.client().call('artifact.list'), artifactListing(io.now()), output),
    snapshots: async (io, output, { cluster }) => {
      const all = await io.client().call('snapshot.list')
      return renderList(inCluster(all, cluster), snapshotListing(io.now()), output)
    },
    backups: async (io, output, { cluster }) => {
      const snapshots = inCluster(await io.client().call('snapshot.list'), cluster)
      const statuses = (await fetchBackupStatus(io, cluster)) ?? []
      return renderBackups(backupRowsOf(snapshots, statuses), statuses, {
        output,
        now: io.now(),
        columns: io.columns,
      })
    },
    'backup-status': async (io, output, { cluster }) => {
      const statuses = await fetchBackupStatus(io, cluster)
      if (statuses === null)
        throw new CliError(1, 'the coordinator is too old to report the status of backups', {
          remedy: 'Upgrade it to Drover 0.5.0 or later. Until then, see: drover get backups',
        })
      return renderBackupStatus(statuses, { output, now: io.now(), columns: io.columns })
    },
    members: async (io, output, { cluster }) => {
      const params = { name: requireCluster('members', cluster) }
      return renderEtcdMembers(await io.client().call('cluster.members', { params }), output, io.now())
    },
    ports: async (io, output, { cluster, from }) => {
      const params = { name: requireCluster('ports', cluster) }
      const query = from === undefined ? {} : { from }
      return renderPorts(await io.client().call('cluster.ports', { params, query }), output)
    },
    topology: async (io, output, { cluster }) => renderTopology(await fetchTopology(io, cluster), output),
    jobs: async (io, output, { cluster }) => {
      const all = await io.client().call('firing.list')
      return renderList(inCluster(all, cluster), scheduledJobListing(io.now()), output)
    },
    certificates: async (io, output, { cluster }) => {
      const all = await io.client().call('certificate.list')
      const wanted = inCluster(all, cluster)
      return renderList(certificateRows(wanted, output), certificateListing(io.now()), output)
    },
    channels: async (io, output) =>
      renderList(await io.client().call('receiver.list'), notificationChannelListing(io.now()), output),
    tasks: async (io, output) =>
      renderList(await io.client().call('task.list'), taskListing(io.now()), output),
    audit: async (io, output, { cluster, since = '7d' }) => {
      const all = await readAuditedRequests(io, parseDurationMinutes(since) * 60_000)
      return renderList(inCluster(all, cluster), AUDIT_LISTING, output)
    },
    versions: async (io, output, { cluster }) => {
      const all = await io.client().call('version.list')
      return renderList(inCluster(all, cluster), versionListing, output)
    },
  }

const printProbedPorts = async (
  io: Io,
  output: OutputFormat,
  { cluster, from }: ListFilters,
): Promise<void> => {
  if (from === undefined)
    throw new CliError(
      2,
      "--probe needs this machine's address as the hosts see it: drover get ports CLUSTER --from ADDRESS --probe",
    )
  const asked = await io
    .client()
    .call('cluster.ports', { params: { name: requireCluster('ports', cluster) }, query: { from } })
  const probed = await probePorts(io, await fetchTopology(io, cluster), asked)
  printFormatted(io, renderList(probed, PROBED_PORT_LISTING, output))
  if (probed.some(contradictsFirewallRules))
    throw new CliError(3, "some ports aren't as declared", {
      remedy: `Check that the hosts see this machine as ${from}, and look for another firewall on the way.`,
    })
}

/** Fetches all tokens, adding the owner and cluster to API tokens. */
const fetchTokens = async (io: Io): Promise<readonly TokenWithOwner[]> => {
  const client = io.client()
  const [all, access] = await Promise.all([client.call('token.list'), client.call('access.list')])
  const apiTokens = new Map(access.map((one) => [one.id, one]))
  return all.map((token) => {
    const { name, cluster, createdBy } = apiTokens.get(token.id) ?? {}
    return name === undefined || cluster === undefined
      ? token
      : { ...token, name, cluster, createdBy: createdBy ?? token.createdBy }
  })
}

const CLUSTER_SCOPED_LISTS: readonly string[] = [
  'conditions',
  'runs',
  'snapshots',
  'backups',
  'backup-status',
  'jobs',
  'members',
  'ports',
  'topology',
  'certificates',
  'versions',
  'audit',
]

/** Rejects arguments and flags that the requested list doesn't support. */
const rejectUnsupportedOptions = (
  kind: string,
  cluster: string | undefined,
  { from, probe, since }: Options,
): void => {
  if (since !== undefined && kind !== 'audit')
    throw new CliError(2, `--since is only for audit: drover get audit --since ${since}`)
  if (cluster !== undefined && !CLUSTER_SCOPED_LISTS.includes(kind))
    throw new CliError(2, `unexpected argument ${JSON.stringify(cluster)}; use: drover get ${kind}`)
  if (from !== undefined && kind !== 'ports')
    throw new CliError(2, `--from is only for ports: drover get ports CLUSTER --from ${from}`)
  if (probe === true && kind !== 'ports')
    throw new CliError(2, '--probe is only for ports: drover get ports CLUSTER --from ADDRESS --probe')
}

/** Maps the old names of lists, which are still accepted, to their current names. */
const LIST_ALIASES: Readonly<Record<string, string>> = { firings: 'jobs', receivers: 'channels' }

const listArgument = (): Argument => {
  const names = Object.keys(LISTS)
  return new Argument('<what>', 'what to list').choices(names).argParser((text) => {
    if (names.includes(text)) return text
    const name = Object.hasOwn(LIST_ALIASES, text) ? LIST_ALIASES[text] : undefined
    if (name === undefined) throw new InvalidArgumentError(`Allowed choices are ${names.join(', ')}.`)
    return name
  })
}

const HELP = `
Among the lists:
  conditions    the health of clusters and their hosts
  backups       each backup, where it is, and what would be lost now
  backup-status only what would be lost now; -o json has every detail
  members       a cluster's etcd members
  ports         a cluster's open ports
  topology      a cluster's hosts and networks
  jobs          past and upcoming scheduled jobs (alias: firings)
  certificates  when certificates expire
  channels      notification channels (alias: receivers)
  tasks         the coordinator's background tasks
  audit         the audit log
  versions      the versions of k3s and Drover

Example: drover get hosts -o wide
         drover get ports home --from 203.0.113.7`

/** `drover get WHAT [CLUSTER] [-o …]` */
export const get: CliCommand = (program: Command, io) => {
  program
    .command('get')
    .description('list hosts, clusters, runs, snapshots and other resources')
    .addArgument(listArgument())
    .argument('[cluster]', `only for this cluster (${CLUSTER_SCOPED_LISTS.join(', ')})`, nameArgument)
    .addOption(
      new Option('-o, --output <format>', 'output format; svg draws a topology')
        .choices([...OUTPUT_FORMATS, 'svg'])
        .default('table'),
    )
    .option('--from <address>', 'only ports that can be reached from there (ports)')
    .option(
      '--probe',
      'connect to each TCP port from this machine, whose address is --from; exit code 3 if one differs from the rules (ports; alias: --dial)',
    )
    .addOption(new Option('--dial').implies({ probe: true }).hideHelp())
    .option('--since <time>', 'how far back, such as 12h or 30d (audit; default: 7d)')
    .addHelpText('after', HELP)
    .hook('preAction', (command) => {
      const [kind, cluster] = command.processedArgs as [string, string | undefined]
      rejectUnsupportedOptions(kind, cluster, command.opts())
      if (['members', 'ports', 'topology'].includes(kind)) requireCluster(kind, cluster)
    })
    .action(async (kind: string, cluster: string | undefined, options: Options) => {
      const { output, from, since } = options
      if (output !== 'svg')
        return options.probe === true
          ? printProbedPorts(io, output, { cluster, from })
          : printFormatted(io, (await LISTS[kind]?.(io, output, { cluster, from, since })) ?? '')
      if (kind !== 'topology')
        throw new CliError(2, '-o svg is only for a topology: drover get topology CLUSTER -o svg')
      return io.out(renderTopologySvg(await fetchTopology(io, cluster)))
    })
}
