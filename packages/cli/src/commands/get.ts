import { Argument, type Command, Option } from 'commander'
import type { Topology } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { dialPorts, differs } from '../dial-ports.ts'
import type { Io } from '../io.ts'
import { readDeeds } from '../read-audit.ts'
import { AUDIT_LISTING } from '../render/audit.ts'
import { certificateListing, certificateRows } from '../render/certificates.ts'
import { membersText } from '../render/etcd.ts'
import { firingListing } from '../render/firings.ts'
import {
  artifactListing,
  clusterListing,
  hostListing,
  runListing,
  snapshotListing,
  tokenListing,
  type TokenShown,
} from '../render/listings.ts'
import { listText, type Output, OUTPUTS } from '../render/output.ts'
import { DIALLED_LISTING, portsText } from '../render/ports.ts'
import { receiverListing } from '../render/receivers.ts'
import { taskListing } from '../render/tasks.ts'
import { topologyText } from '../render/topology.ts'
import { topologySvg } from '../render/topology-svg.ts'
import { versionListing } from '../render/versions.ts'
import { nameArgument } from './describe.ts'
import { minutesOf } from './install-line.ts'

/** Optional filters for a list: cluster, source address and time. */
type Asked = {
  readonly cluster?: string | undefined
  readonly from?: string | undefined
  readonly since?: string | undefined
}

type Options = {
  readonly output: Output | 'svg'
  readonly from?: string
  readonly dial?: true
  readonly since?: string
}

const oneCluster = (what: string, cluster: string | undefined): string => {
  if (cluster === undefined) throw new CliError(2, `which cluster? drover get ${what} CLUSTER`)
  return cluster
}

const topologyOf = (io: Io, cluster: string | undefined): Promise<Topology> =>
  io.client().call('cluster.topology', { params: { name: oneCluster('topology', cluster) } })

const LISTS: Readonly<Record<string, (io: Io, output: Output, asked: Asked) => Promise<string>>> = {
  hosts: async (io, output) => listText(await io.client().call('host.list'), hostListing(io.now()), output),
  clusters: async (io, output) =>
    listText(await io.client().call('cluster.list'), clusterListing(io.now()), output),
  runs: async (io, output, { cluster }) => {
    const query = cluster === undefined ? {} : { cluster }
    return listText(await io.client().call('run.list', { query }), runListing(io.now()), output)
  },
  tokens: async (io, output) => listText(await tokensOf(io), tokenListing(io.now()), output),
  artifacts: async (io, output) =>
    listText(await io.client().call('artifact.list'), artifactListing(io.now()), output),
  snapshots: async (io, output, { cluster }) => {
    const all = await io.client().call('snapshot.list')
    return listText(
      all.filter((one) => cluster === undefined || one.cluster === cluster),
      snapshotListing(io.now()),
      output,
    )
  },
  members: async (io, output, { cluster }) => {
    const params = { name: oneCluster('members', cluster) }
    return membersText(await io.client().call('cluster.members', { params }), output, io.now())
  },
  ports: async (io, output, { cluster, from }) => {
    const params = { name: oneCluster('ports', cluster) }
    const query = from === undefined ? {} : { from }
    return portsText(await io.client().call('cluster.ports', { params, query }), output)
  },
  topology: async (io, output, { cluster }) => topologyText(await topologyOf(io, cluster), output),
  firings: async (io, output, { cluster }) => {
    const all = await io.client().call('firing.list')
    return listText(
      all.filter((one) => cluster === undefined || one.cluster === cluster),
      firingListing(io.now()),
      output,
    )
  },
  certificates: async (io, output, { cluster }) => {
    const all = await io.client().call('certificate.list')
    const wanted = all.filter((one) => cluster === undefined || one.cluster === cluster)
    return listText(certificateRows(wanted, output), certificateListing(io.now()), output)
  },
  receivers: async (io, output) =>
    listText(await io.client().call('receiver.list'), receiverListing(io.now()), output),
  tasks: async (io, output) => listText(await io.client().call('task.list'), taskListing(io.now()), output),
  audit: async (io, output, { cluster, since = '7d' }) => {
    const all = await readDeeds(io, minutesOf(since) * 60_000)
    return listText(
      all.filter((one) => cluster === undefined || one.cluster === cluster),
      AUDIT_LISTING,
      output,
    )
  },
  versions: async (io, output, { cluster }) => {
    const all = await io.client().call('version.list')
    return listText(
      all.filter((one) => cluster === undefined || one.cluster === cluster),
      versionListing,
      output,
    )
  },
}

const showDialled = async (io: Io, output: Output, { cluster, from }: Asked): Promise<void> => {
  if (from === undefined)
    throw new CliError(
      2,
      '--dial needs the address that the hosts see of this machine: drover get ports CLUSTER --from ADDRESS --dial',
    )
  const asked = await io
    .client()
    .call('cluster.ports', { params: { name: oneCluster('ports', cluster) }, query: { from } })
  const dialled = await dialPorts(io, await topologyOf(io, cluster), asked)
  io.out(listText(dialled, DIALLED_LISTING, output))
  if (dialled.some(differs))
    throw new CliError(3, "some ports aren't as declared", {
      remedy: `Check that the hosts see this machine as ${from}, and look for another firewall on the way.`,
    })
}

/** Fetches all tokens, adding the owner and cluster to API tokens. */
const tokensOf = async (io: Io): Promise<readonly TokenShown[]> => {
  const client = io.client()
  const [all, access] = await Promise.all([client.call('token.list'), client.call('access.list')])
  const people = new Map(access.map((one) => [one.id, one]))
  return all.map((token) => {
    const { name, cluster, createdBy } = people.get(token.id) ?? {}
    return name === undefined || cluster === undefined
      ? token
      : { ...token, name, cluster, createdBy: createdBy ?? token.createdBy }
  })
}

/** The lists that can be filtered by cluster. */
const OF_CLUSTER: readonly string[] = [
  'runs',
  'snapshots',
  'firings',
  'members',
  'ports',
  'topology',
  'certificates',
  'versions',
  'audit',
]

/** Rejects arguments and flags that the requested list doesn't support. */
const refuseOthers = (what: string, cluster: string | undefined, { from, dial, since }: Options): void => {
  if (since !== undefined && what !== 'audit')
    throw new CliError(2, `--since is only for audit: drover get audit --since ${since}`)
  if (cluster !== undefined && !OF_CLUSTER.includes(what))
    throw new CliError(2, `unexpected argument ${JSON.stringify(cluster)}; use: drover get ${what}`)
  if (from !== undefined && what !== 'ports')
    throw new CliError(2, `--from is only for ports: drover get ports CLUSTER --from ${from}`)
  if (dial === true && what !== 'ports')
    throw new CliError(2, '--dial is only for ports: drover get ports CLUSTER --from ADDRESS --dial')
}

/** `drover get WHAT [CLUSTER] [-o …]` */
export const get: CliCommand = (program: Command, io) => {
  program
    .command('get')
    .description(
      'list hosts, clusters, runs, tokens, artifacts, snapshots, etcd members of a cluster, its open ports, its topology (hosts and networks), firings (what schedules did and will do), certificates (until when they are valid), versions (of k3s and Drover), receivers (where word goes), tasks (what the coordinator does in the background), or audit (who did what)',
    )
    .addArgument(new Argument('<what>', 'what to list').choices(Object.keys(LISTS)))
    .argument(
      '[cluster]',
      'only for this cluster (runs, snapshots, members, ports, topology, firings, certificates, versions and audit)',
      nameArgument,
    )
    .addOption(
      new Option('-o, --output <form>', 'output format; svg draws a topology')
        .choices([...OUTPUTS, 'svg'])
        .default('table'),
    )
    .option('--from <address>', 'only ports that can be reached from there (ports)')
    .option(
      '--dial',
      'connect to each TCP port from here, the address of --from; exit code 3 where one differs (ports)',
    )
    .option('--since <time>', 'how far back, such as 12h or 30d (audit; default: 7d)')
    .addHelpText(
      'after',
      '\nExample: drover get hosts -o wide\n         drover get ports home --from 203.0.113.7',
    )
    .action(async (what: string, cluster: string | undefined, options: Options) => {
      const { output, from, since } = options
      refuseOthers(what, cluster, options)
      if (output !== 'svg')
        return options.dial === true
          ? showDialled(io, output, { cluster, from })
          : io.out((await LISTS[what]?.(io, output, { cluster, from, since })) ?? '')
      if (what !== 'topology')
        throw new CliError(2, '-o svg is only for a topology: drover get topology CLUSTER -o svg')
      return io.out(topologySvg(await topologyOf(io, cluster)))
    })
}
