import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { ClusterConditions, ClusterResponse, HostResponse } from '@drover/protocol'
import { compareNames, formatNameList } from '@drover/protocol/summary'
import pMap from 'p-map'
import { asProblem, CliError } from '../cli-error.ts'
import type { Client } from '../client/client.ts'
import { maskSpec } from './spec-secrets.ts'

const MAX_LOG_HOSTS = 20
const LOG_LINES = '999'
const MAX_PLANS = '5'
const MAX_RUNS = '5'
const MAX_EVENT_PAGES = 5
const PARALLEL_REQUESTS = 8
const JOURNAL_TIMEOUT_MS = 10_000

/** A file of the bundle, and how to get its content: text, or a value to store as JSON. */
type Source = readonly [path: string, read: () => Promise<unknown>]

/** The files of a bundle, not yet redacted, and a note for everything that is missing. */
export type CollectedFiles = {
  readonly files: ReadonlyMap<string, unknown>
  readonly missing: readonly string[]
}

/** The clusters to collect, and their conditions where the coordinator has them. */
export type BundleScope = {
  readonly clusters: readonly ClusterResponse[]
  readonly reports: readonly ClusterConditions[]
  /** Also includes the hosts that belong to no cluster. */
  readonly isAll: boolean
}

const readCoordinatorJournal = async (): Promise<string> => {
  const args = ['-u', 'drover-coordinator', '-n', LOG_LINES, '-o', 'short-iso', '--no-pager', '-q']
  const { stdout } = await promisify(execFile)('journalctl', args, {
    timeout: JOURNAL_TIMEOUT_MS,
    maxBuffer: 16_777_216,
  }).catch(() => ({ stdout: '' }))
  if (stdout.trim() !== '') return stdout
  throw new CliError(1, "it can only be read on the coordinator's machine, as root or in the group adm")
}

const readEvents = async (client: Client, cluster: string): Promise<readonly object[]> => {
  const pages = [await client.call('audit.log', { query: { cluster } })]
  for (
    let before = pages[0]?.earlier;
    before && pages.length < MAX_EVENT_PAGES;
    before = pages.at(-1)?.earlier
  )
    pages.push(await client.call('audit.log', { query: { cluster, before } }))
  return pages.flatMap(({ entries }) => entries)
}

/** Leaves out the plans' diffs, which repeat the values of earlier specs. */
const readPlans = async (client: Client, cluster: string): Promise<readonly object[]> =>
  Promise.all(
    (await client.call('forecast.list', { query: { cluster, limit: MAX_PLANS } })).map(async (outline) => ({
      outline,
      plan: { ...(await client.call('forecast.read', { params: { id: outline.id } })), diffs: undefined },
    })),
  )

const clusterSources = (client: Client, { spec, ...cluster }: ClusterResponse): readonly Source[] => {
  const { name } = cluster
  const folder = `clusters/${cluster.name}`
  return [
    [`${folder}/cluster.json`, async () => cluster],
    [`${folder}/spec.json`, async () => spec && maskSpec(spec)],
    [`${folder}/plans.json`, () => readPlans(client, name)],
    [`${folder}/runs.json`, () => client.call('run.list', { query: { cluster: name, limit: MAX_RUNS } })],
    [`${folder}/events.json`, () => readEvents(client, name)],
  ]
}

const logSources = (client: Client, { host, role }: ClusterResponse['members'][number]): readonly Source[] =>
  ([role === 'server' ? 'k3s' : 'k3s-agent', 'drover-agent'] as const).map((unit) => [
    `hosts/${host}/${unit}.log`,
    async () => {
      const query = { unit, lines: LOG_LINES }
      const { lines } = await client.call('host.logs', { params: { name: host }, query })
      return `${lines.join('\n')}\n`
    },
  ])

/** Orders the hosts by how likely their logs explain a fault: those with a false condition, then servers. */
const membersByRelevance = ({ clusters, reports }: BundleScope): ClusterResponse['members'] => {
  const failing = new Set(
    reports
      .flatMap(({ hosts }) =>
        hosts.filter(({ conditions }) => conditions.some(({ status }) => status === 'False')),
      )
      .map(({ name }) => name),
  )
  const rank = ({ host, role }: ClusterResponse['members'][number]): number =>
    (failing.has(host) ? 0 : 2) + (role === 'server' ? 0 : 1)
  return clusters
    .flatMap(({ members }) => members)
    .toSorted((a, b) => rank(a) - rank(b) || compareNames(a.host, b.host))
}

const generalSources = (client: Client, { clusters, isAll }: BundleScope): readonly Source[] => {
  const isInScope = ({ cluster }: Pick<HostResponse, 'cluster'>): boolean =>
    isAll || clusters.some(({ name }) => name === cluster)
  return [
    ['hosts.json', async () => (await client.call('host.list')).filter(isInScope)],
    ['versions.json', async () => (await client.call('version.list')).filter(isInScope)],
    ['coordinator/health.json', () => client.call('health.read')],
    ['coordinator/tasks.json', () => client.call('task.list')],
    ['coordinator/findings.json', () => client.call('finding.list')],
    ['coordinator/journal.log', readCoordinatorJournal],
  ]
}

const readSources = async (sources: readonly Source[]): Promise<CollectedFiles> => {
  const files = new Map<string, unknown>()
  const missing: string[] = []
  await pMap(
    sources,
    async ([path, read]) => {
      try {
        files.set(path, await read())
      } catch (error) {
        missing.push(`${path}: ${asProblem(error).message}`)
      }
    },
    { concurrency: PARALLEL_REQUESTS },
  )
  return { files, missing: missing.toSorted(compareNames) }
}

/** Collects what a bug report needs. A request that fails or is refused leaves a note instead of its file. */
export const collectFiles = async (client: Client, scope: BundleScope): Promise<CollectedFiles> => {
  const members = membersByRelevance(scope)
  const online = members.filter((member) => member.online)
  const { files, missing } = await readSources([
    ...generalSources(client, scope),
    ...scope.reports.map((one): Source => [`clusters/${one.cluster}/conditions.json`, async () => one]),
    ...scope.clusters.flatMap((cluster) => clusterSources(client, cluster)),
    ...online.slice(0, MAX_LOG_HOSTS).flatMap((member) => logSources(client, member)),
  ])
  const note = (hosts: typeof members, why: string): readonly string[] =>
    hosts.length === 0 ? [] : [`logs of ${formatNameList(hosts.map(({ host }) => host))}: ${why}`]
  return {
    files,
    missing: [
      ...missing,
      ...note(
        members.filter((member) => !member.online),
        'unreachable',
      ),
      ...note(online.slice(MAX_LOG_HOSTS), `a bundle has the logs of at most ${String(MAX_LOG_HOSTS)} hosts`),
    ],
  }
}
