import { type ClusterConditions, type ClusterResponse, formatMessage } from '@drover/protocol'
import { formatNameList, pluralize } from '@drover/protocol/summary'
import { asCliError, CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { nameArgument } from '../../input/arguments.ts'
import type { Io } from '../../io.ts'
import { fetchClusters } from '../../queries/resources.ts'
import { renderDiagnosis } from '../../render/resources/conditions.ts'
import { NO_CLUSTERS_TEXT } from '../../render/resources/live-status.ts'
import { requireNewFile, writeSupportBundle } from '../../support-bundle/write-bundle.ts'
import { printResult } from '../../output.ts'
import { requireFewClusters } from '../../queries/large-fleet.ts'
import { sanitizeLines } from '../../sanitize-text.ts'
import { ownVersion } from '../../version.ts'

type Options = { readonly bundle?: string }

const HELP = `
Exit codes: 0 healthy, 1 the checks couldn't run, 3 a condition isn't True.
Example: drover doctor home --bundle drover-report.tar.gz`

/** What could be found out, and the error that prevented the rest. */
type CheckedClusters = {
  readonly clusters: readonly ClusterResponse[]
  readonly reports: readonly ClusterConditions[]
  readonly failure: CliError | null
}

const runChecks = async (io: Io, cluster: string | undefined): Promise<CheckedClusters> => {
  const clusters = await fetchClusters(io, cluster).catch(asCliError)
  if (clusters instanceof CliError) return { clusters: [], reports: [], failure: clusters }
  requireFewClusters(clusters, 'doctor')
  const hosts = pluralize(clusters.flatMap(({ members }) => members).length, 'host')
  if (clusters.length > 0)
    io.err(`Checking ${hosts} of ${formatNameList(clusters.map(({ name }) => name))}, for 20 s at most.\n`)
  const results = await Promise.all(
    clusters.map(({ name }) => io.client().call('condition.check', { params: { name } }).catch(asCliError)),
  )
  return {
    clusters,
    reports: results.filter((result): result is ClusterConditions => !(result instanceof CliError)),
    failure: results.find((result) => result instanceof CliError) ?? null,
  }
}

/** Such workloads fail no condition yet, but they may be why the user asks. */
const describeUnreadyWorkloads = (clusters: readonly ClusterResponse[], name: string): string =>
  (clusters.find((cluster) => cluster.name === name)?.findings ?? [])
    .filter(({ said }) => said.code === 'finding.workloads-unready')
    .map(({ said }) => sanitizeLines(['', `Note: ${formatMessage(said)}.`]))
    .join('')

const printReports = (io: Io, { clusters, reports, failure }: CheckedClusters): void => {
  if (reports.length === 0 && failure !== null) return

  const view = { now: io.now(), columns: io.columns }
  const texts = reports
    .toSorted((a, b) => Number(a.healthy) - Number(b.healthy))
    .map((report) => renderDiagnosis(report, view) + describeUnreadyWorkloads(clusters, report.cluster))
  printResult(io, reports, texts.length === 0 ? `${NO_CLUSTERS_TEXT}\n` : texts.join('\n'))
}

const throwUnlessHealthy = ({ reports, failure }: CheckedClusters): void => {
  if (failure !== null) throw failure
  const names = reports.filter(({ healthy }) => !healthy).map(({ cluster }) => cluster)
  const [first] = names
  if (first !== undefined)
    throw new CliError(3, `${formatNameList(names)} ${names.length === 1 ? "isn't" : "aren't"} healthy`, {
      remedy: `Start with the first problem above, then check again: drover doctor ${first}`,
    })
}

/** `drover doctor [CLUSTER] [--bundle FILE]` */
export const doctor: CliCommand = (command, io) => {
  command
    .description('run every health check now, and show what is wrong and how to fix it; changes nothing')
    .argument('[cluster]', 'only this cluster', nameArgument)
    .option('--bundle <file>', 'also save logs, plans, events and versions as a tar.gz, with secrets masked')
    .addHelpText('after', HELP)
    .action(async (cluster: string | undefined, { bundle: path }: Options) => {
      if (path !== undefined) await requireNewFile(path)
      const checked = await runChecks(io, cluster)
      printReports(io, checked)
      // A bundle is useful even if the coordinator is down, but not for a mistyped name.
      if (path !== undefined && checked.failure?.code !== 'resource.unknown')
        await writeSupportBundle(io, {
          ...checked,
          path,
          isAll: cluster === undefined,
          version: ownVersion(),
        })
      throwUnlessHealthy(checked)
    })
}
