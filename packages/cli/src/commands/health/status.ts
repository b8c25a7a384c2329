import { isDeepStrictEqual } from 'node:util'
import { Option } from 'commander'
import { type ClusterResponse, formatNameList, tryOr } from '@drover/protocol'
import type { Summary } from '@drover/protocol/summary'
import type { RouteResponse } from '@drover/protocol/routes'
import { sanitizeText } from '../../sanitize-text.ts'
import { CliError, nullOnCliError } from '../../cli-error.ts'
import { withOfflineStatus } from '../../direct/offline-status.ts'
import type { CliCommand } from '../../command.ts'
import type { Io } from '../../io.ts'
import { fetchClusterRun, fetchClusters } from '../../queries/resources.ts'
import { listConditions } from '../../queries/conditions.ts'
import { renderCoordinatorsLine } from '../../render/resources/coordinators.ts'
import { isWaitingPlan } from '../../render/resources/plans.ts'
import { warnIfTokenExpiresSoon } from '../../queries/current-token.ts'
import { fetchOverview, healthSummaryOf, summariesOf } from '../../queries/overview.ts'
import { alignColumns } from '../../render/text/columns.ts'
import { findingRows } from '../../render/runs/findings.ts'
import { type ClusterStatus, NO_CLUSTERS_TEXT } from '../../render/resources/live-status.ts'
import { renderClusterStatus, summaryLines } from '../../render/resources/status.ts'
import { renderLines } from '../../render/text/wrap-line.ts'
import { watchStatus } from '../../follow/watch-status.ts'
import { nameArgument, outputOption } from '../../input/arguments.ts'
import { printResult } from '../../output.ts'
import { clustersToShow, isLargeFleet, unhealthyClustersIn } from '../../queries/large-fleet.ts'
import { usesFailover } from '../../direct/kubectl-access.ts'

/** A kubeconfig that can't be read mustn't hide the status. */
const hasFailover = (io: Io, cluster: string): boolean =>
  tryOr(() => usesFailover(io.profile(), cluster, undefined), false)

const withRuns = (io: Io, clusters: readonly ClusterResponse[]): Promise<readonly ClusterStatus[]> =>
  Promise.all(clusters.map(async (cluster) => ({ cluster, run: await fetchClusterRun(io, cluster) })))

const fetchStatuses = async (io: Io, name: string | undefined): Promise<readonly ClusterStatus[]> => {
  const clusters = await fetchClusters(io, name)
  const shown = clustersToShow(clusters, isLargeFleet(clusters) ? await fetchOverview(io) : null)
  // Return at least one cluster, because the live view takes an empty list to mean that none exists.
  return withRuns(io, shown.length === 0 ? clusters.slice(0, 1) : shown)
}

/** A cluster exists only once its first plan is approved, so such a plan is shown here. */
const noClustersText = async (io: Io): Promise<string> => {
  const plans = (await io.client().call('forecast.list').catch(nullOnCliError)) ?? []
  const lines = plans
    .filter(isWaitingPlan)
    .map(
      ({ id, cluster }) =>
        `Plan ${id} for the new cluster ${cluster} is waiting for approval: drover approve ${id}\n`,
    )
  return sanitizeText(lines.join('')) || `${NO_CLUSTERS_TEXT}\n`
}

/** Returns the status of the clusters, and the findings that it includes. */
const buildStatusText = async (
  io: Io,
  name: string | undefined,
): Promise<{ readonly text: string; readonly shown: Findings }> => {
  const clusters = await fetchClusters(io, name)
  if (clusters.length === 0) return { text: await noClustersText(io), shown: [] }
  const overview = await fetchOverview(io, name)
  const statuses = await withRuns(io, clustersToShow(clusters, overview))
  const others = clusters.length - statuses.length
  const text = [
    ...(overview === null ? [] : [renderLines(summaryLines(summariesOf(overview, name)), io.columns)]),
    ...statuses.map(({ cluster, run }) =>
      renderClusterStatus(cluster, run, {
        now: io.now(),
        columns: io.columns,
        hasFailover: hasFailover(io, cluster.name),
      }),
    ),
    ...(others === 0
      ? []
      : [`${String(others)} clusters aren't shown. To list them all: drover get clusters\n`]),
  ].join('\n')
  return { text, shown: statuses.flatMap(({ cluster }) => cluster.findings) }
}

/** Fetches the clusters and adds the health summary to each. */
const fetchClustersWithSummary = async (io: Io, name: string | undefined): Promise<readonly object[]> => {
  const clusters = await fetchClusters(io, name)
  const overview = await fetchOverview(io, name)
  return clusters.map((cluster) => ({
    ...cluster,
    ...(overview && { answer: healthSummaryOf(overview, cluster.name) }),
  }))
}

type Findings = RouteResponse<'finding.list'>

/**
 * Fetches the errors and warnings (findings) that belong to no cluster. Returns none if the token is scoped
 * to one cluster.
 */
const fetchCoordinatorFindings = async (io: Io): Promise<Findings> =>
  (await io.client().call('finding.list').catch(nullOnCliError)) ?? []

const renderCoordinatorFindings = (findings: Findings, columns: number): string =>
  findings.length === 0 ? '' : `${sanitizeText(alignColumns(findingRows(findings), columns).join('\n'))}\n`

const FLEET_CODES: readonly string[] = [
  'finding.rollout-stopped',
  'finding.box-without-cluster',
  'finding.box-behind',
  'finding.box-replaced',
]

/** These go above the clusters, which may all be healthy while a change doesn't reach them. */
const isFleetWarning = ({ level, said }: Findings[number]): boolean =>
  level !== 'note' && FLEET_CODES.includes(said.code)

const buildCoordinatorsLine = async (io: Io, name: string | undefined): Promise<string> =>
  name === undefined
    ? renderCoordinatorsLine((await io.client().call('coordinator.list').catch(nullOnCliError)) ?? [])
    : ''

const printStatus = async (io: Io, name: string | undefined): Promise<void> => {
  if (io.json !== undefined) {
    printResult(io, await fetchClustersWithSummary(io, name))
    return warnIfTokenExpiresSoon(io)
  }
  const { text, shown } = await buildStatusText(io, name)
  const coordinators = await buildCoordinatorsLine(io, name)
  const findings = name === undefined ? await fetchCoordinatorFindings(io) : []
  const others = findings.filter(({ said }) => !shown.some((one) => isDeepStrictEqual(one.said, said)))
  const { above = [], below = [] } = Object.groupBy(others, (one) =>
    isFleetWarning(one) ? 'above' : 'below',
  )
  const sections = [
    renderCoordinatorFindings(above, io.columns),
    `${text}${coordinators}`,
    renderCoordinatorFindings(below, io.columns),
  ]
  io.out(sections.filter((text) => text !== '').join('\n'))
  await warnIfTokenExpiresSoon(
    io,
    findings.map(({ said: message }) => message.args['id']),
  )
}

/** A stopped run or a warning needn't have a condition. A plan that awaits approval is no problem. */
const isProblem = ({ kind, mark }: Summary): boolean => mark === 'ask' && kind !== 'plan'

/** Returns the clusters that aren't healthy, or null if there is no cluster. */
const fetchUnhealthy = async (io: Io, name: string | undefined): Promise<readonly string[] | null> => {
  const overview = await fetchOverview(io, name)
  const troubled = overview === null ? [] : summariesOf(overview, name).filter(isProblem)
  const names = troubled.flatMap(({ cluster }) => cluster ?? [])
  if (overview !== null && isLargeFleet(overview.clusters) && name === undefined)
    return [...new Set([...unhealthyClustersIn(overview), ...names])]
  const reports = await listConditions(io, name)
  const unhealthy = reports.filter(({ cluster, healthy }) => !healthy || names.includes(cluster))
  return reports.length === 0 ? null : unhealthy.map(({ cluster }) => cluster)
}

/** Having no cluster fails too, so that a check against the wrong coordinator doesn't pass. */
const throwUnlessHealthy = async (io: Io, name: string | undefined): Promise<void> => {
  const names = await fetchUnhealthy(io, name)
  if (names === null)
    throw new CliError(3, 'there is no cluster to check', {
      remedy: 'To see which coordinator this is: drover version',
    })
  const [first] = names
  if (first !== undefined)
    throw new CliError(3, `${formatNameList(names)} ${names.length === 1 ? "isn't" : "aren't"} healthy`, {
      remedy: `To see every condition: drover doctor ${first}`,
    })
}

const HELP = `
Exit codes with --check: 0 healthy, 3 not healthy or no cluster, 1 the health couldn't be read.
If the coordinator is down, this asks the servers which hosts and workloads are down, and exits with 1.
--watch doesn't stop when the run ends; drover apply -f SPEC --wait does, with the result as its exit code.

Example: drover status home --check`

/** `drover status [CLUSTER] [--watch | --check]` */
export const status: CliCommand = (command, io) => {
  command
    .description('show the health of clusters, their runs, and what they are waiting for')
    .argument('[cluster]', 'only this cluster', nameArgument)
    .option(
      '-w, --watch',
      'keep watching until you press Ctrl-C: a live view on a terminal, a line for each change in a pipe',
    )
    .addOption(new Option('--check', 'exit with 3 unless every cluster is healthy').conflicts('watch'))
    .addOption(outputOption('output format; json with --watch prints one document for each change'))
    .addHelpText('after', HELP)
    .action(
      async (
        name: string | undefined,
        { watch, check, output }: { watch?: true; check?: true; output: string },
      ) => {
        if (watch === true)
          return watchStatus(io, { cluster: name, fetchStatuses: () => fetchStatuses(io, name), output })
        await withOfflineStatus(io, name, () => printStatus(io, name))
        if (check === true) await throwUnlessHealthy(io, name)
      },
    )
}
