import { HEALTH_FILTERS } from '@drover/protocol'
import { formatList } from '@drover/protocol/summary'
import { type Command, Option } from 'commander'
import { CliError } from '../cli-error.ts'
import { type CliCommand, pathOf } from '../command.ts'
import { nameArgument, snapshotArgument } from '../input/arguments.ts'
import { nounArgument } from '../input/nouns.ts'
import { selectorArgument } from '../input/labels.ts'
import type { Io } from '../io.ts'
import { LISTS } from '../lists/index.ts'
import { fetchTopology } from '../lists/fetch-items.ts'
import { printList } from '../lists/print-list.ts'
import type { ListDefinition, ListQuery } from '../lists/list-definition.ts'
import { printFormatted } from '../output.ts'
import { contradictsFirewallRules, probePorts } from '../queries/probe-ports.ts'
import { needsLocalNetwork, withLocalNetworkAdvice } from '../local-network.ts'
import { PROBED_PORT_LISTING } from '../render/resources/ports.ts'
import { renderTopologySvg } from '../render/resources/topology-svg.ts'
import { OUTPUT_FORMATS, type OutputFormat, renderList } from '../render/text/list-output.ts'

type Kind = keyof typeof LISTS
type Options = Pick<ListQuery, 'cluster' | 'selector' | 'health' | 'from' | 'since'> & {
  readonly output: OutputFormat | 'svg'
  readonly probe?: true
}

const LIST_KINDS = Object.keys(LISTS) as readonly Kind[]

const printProbedPorts = async (io: Io, { cluster: name = '', from, output }: ListQuery): Promise<void> => {
  if (from === undefined)
    throw new CliError(
      2,
      "--probe needs this machine's address as the hosts see it: drover get ports CLUSTER --from ADDRESS --probe",
    )
  const asked = await io.client().call('cluster.ports', { params: { name }, query: { from } })
  const probed = await probePorts(io, await fetchTopology(io, name), asked)
  printFormatted(io, renderList(probed, PROBED_PORT_LISTING, output))
  if (probed.some(contradictsFirewallRules))
    throw new CliError(3, "some ports aren't as declared", {
      remedy: withLocalNetworkAdvice(
        probed.some(({ ip, measured }) => measured === 'unreachable' && needsLocalNetwork(ip)),
        `Check that the hosts see this machine as ${from}, and look for another firewall on the way.`,
      ),
    })
}

const rejectUnsupportedFlags = (kind: Kind, options: Options): void => {
  const accepts = (one: Kind, flag: NonNullable<ListDefinition['flags']>[number]): boolean =>
    (LISTS[one] as ListDefinition).flags?.includes(flag) === true
  for (const flag of ['selector', 'health', 'since', 'from', 'probe'] as const)
    if (options[flag] !== undefined && !accepts(kind, flag))
      throw new CliError(
        2,
        `--${flag} is only for ${formatList(LIST_KINDS.filter((one) => accepts(one, flag)))}`,
        {
          remedy: 'Leave it out.',
        },
      )
  if (options.output === 'svg' && kind !== 'topology')
    throw new CliError(2, '-o svg is only for a topology: drover get topology CLUSTER -o svg')
}

/** Decides which of the arguments is the cluster, as far as that is possible without the coordinator. */
const splitArguments = (
  kind: Kind,
  [typed = '', ...words]: readonly string[],
  cluster: string | undefined,
) => {
  const { takesNames }: ListDefinition = LISTS[kind]
  const [first, ...rest] = words
  // The list of runs is too long to filter in the CLI, so the request must name the cluster. The argument is
  // therefore taken as a cluster unless it looks like a run ID.
  const mayBeName = takesNames === true && (typed !== 'runs' || /^run-[a-z2-7]{16}$/.test(first ?? ''))
  if (cluster !== undefined) return { cluster, names: words }
  if (mayBeName) return { cluster, names: words, mayNameCluster: typed === 'snapshots' && rest.length === 0 }
  return { cluster: first, names: rest }
}

/** Builds the query from the command line. Throws if the list doesn't support it. */
const queryOf = (command: Command): Omit<ListQuery, 'output'> => {
  const [kind] = command.processedArgs as [Kind]
  const options = command.opts<Options>()
  const list: ListDefinition = LISTS[kind]
  rejectUnsupportedFlags(kind, options)
  const query = {
    ...options,
    command: `${pathOf(command)} ${kind}`,
    ...splitArguments(kind, command.args, options.cluster),
  }
  if (query.cluster !== undefined && list.cluster === undefined)
    throw new CliError(2, `${kind} can't be listed by cluster`, { remedy: 'Leave out --cluster.' })
  if (query.names.length > 0 && list.takesNames !== true)
    throw new CliError(
      2,
      `unexpected argument ${JSON.stringify(query.names[0])}; use: drover get ${kind} CLUSTER`,
    )
  return query
}

/** The names of snapshots and cached files may have characters that other names can't. */
const validateNames = (kind: Kind, { cluster, health, names = [] }: Omit<ListQuery, 'output'>): void => {
  if (health !== undefined && names.length > 0)
    throw new CliError(2, "--health doesn't go with names", {
      remedy: 'For the hosts of one cluster, add --cluster NAME.',
    })
  if (cluster !== undefined) nameArgument(cluster)
  if (kind !== 'artifacts') names.forEach(kind === 'snapshots' ? snapshotArgument : nameArgument)
}

const HELP = `
Lists, also in the singular:
  hosts         the machines, in a cluster or not
  clusters      the clusters
  spec          a cluster's approved spec, ready to edit and apply
  conditions    the health of clusters and their hosts
  events        what Drover did and noticed: the last 100, or all --since a time
  plans         the last 100 plans, including those that wait for approval
  runs          the executions of approved plans
  templates     the templates, and how many of their clusters are behind
  addons        the add-ons, and whether they are ready
  tokens        API tokens and join tokens
  artifacts     the files in the coordinator's cache
  snapshots     the snapshots, and where they are
  backups       each backup, where it is, and what would be lost now
  backup-status only what would be lost now; -o json has every detail
  members       a cluster's etcd members
  ports         a cluster's open ports
  topology      a cluster's hosts and networks
  jobs          past and upcoming scheduled jobs
  certificates  when certificates expire
  channels      notification channels
  tasks         the coordinator's background tasks
  audit         the audit log
  versions      the versions of k3s and Drover

Example: drover get hosts -l zone=a -o wide
         drover get host node-1 -o json
         drover get clusters --health unhealthy
         drover get spec home > home.yaml
         drover get ports home --from 203.0.113.7`

/** `drover get WHAT [NAME…] [-l SELECTOR] [-o …]` */
export const get: CliCommand = (command, io) => {
  command
    .description('list hosts, clusters, runs, snapshots and other resources')
    .addArgument(nounArgument('what to list', LIST_KINDS))
    .argument('[names...]', 'only those with these names, or only those of this cluster')
    .addOption(
      new Option('-o, --output <format>', 'output format; svg draws a topology')
        .choices([...OUTPUT_FORMATS, 'svg'])
        .default('table'),
    )
    .option(
      '-l, --selector <selector>',
      "only those with these labels, such as zone=a or 'zone in (a,b),!gpu' (hosts, tokens)",
      selectorArgument,
    )
    .addOption(
      new Option('--health <health>', 'only the healthy or the unhealthy ones (hosts, clusters)').choices(
        HEALTH_FILTERS,
      ),
    )
    .option('--cluster <name>', 'only those of this cluster', nameArgument)
    .option('--from <address>', 'only ports that can be reached from there (ports)')
    .option(
      '--probe',
      'connect to each TCP port from this machine, whose address is --from; exit code 3 if one differs from the rules (ports)',
    )
    .option('--since <time>', 'how far back, such as 12h or 30d (events; audit, with a default of 7d)')
    .addHelpText('after', HELP)
    .hook('preAction', () => void queryOf(command))
    .action(async (kind: Kind, _names: string[], { output, probe }: Options) => {
      const query = queryOf(command)
      validateNames(kind, query)
      if (output === 'svg') return io.out(renderTopologySvg(await fetchTopology(io, query.cluster)))
      return probe === true
        ? printProbedPorts(io, { ...query, output })
        : printList(io, LISTS[kind], { ...query, output })
    })
}
