import {
  type AddonSpec,
  createMessage,
  type Finding,
  type HostFacts,
  type HostId,
  shellQuote,
} from '@drover/protocol'
import {
  chartNameOf,
  chartNamespaceOf,
  type ChartSource,
  chartSourceOf,
  knownAddon,
  managedAddonsOf,
} from '@drover/protocol/spec'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { approvedChartAddon, resolveCharts, resolvedChartOf } from './resolve-charts.ts'

type ManifestStatus = HostFacts['manifests'][string]
type VersionChange = { readonly name: string; readonly from: string; readonly to: string }

/** Returns a server's report on an add-on's chart, or undefined if Helm hasn't installed it. */
export const installedChartOf = (
  { previous, view }: ResolveInput,
  name: string,
): ManifestStatus | undefined => {
  const reports = (Object.keys(previous?.roles ?? {}) as HostId[]).flatMap(
    (id) => view.hosts[id]?.own.manifests[name] ?? [],
  )
  const report = reports.find(({ chart }) => chart?.installed !== undefined) ?? reports[0]
  return report?.chart?.installed === false ? undefined : report
}

const numbersOf = (version: string): readonly number[] =>
  (/(\d+)\.(\d+)\.(\d+)/.exec(version) ?? []).slice(1).map(Number)

const compareVersions = (a: string, b: string): number =>
  numbersOf(a)
    .map((number, at) => number - (numbersOf(b)[at] ?? 0))
    .find((difference) => difference !== 0) ?? 0

const checkLonghornVersion = (change: VersionChange): readonly Finding[] => {
  if (compareVersions(change.to, change.from) < 0)
    return [finding('fatal', createMessage('finding.longhorn-downgrade', change))]
  const [major = 0, minor = 0] = numbersOf(change.from)
  const next = `${String(major)}.${String(minor + 1)}`
  return compareVersions(change.to, `${String(major)}.${String(minor + 2)}.0`) < 0
    ? []
    : [finding('fatal', createMessage('finding.longhorn-skips', { ...change, next }))]
}

/**
 * Reports that a chart's version change may leave its CRDs outdated. Built-in add-ons other than Traefik
 * upgrade their CRDs themselves.
 */
const checkCrds = (addon: AddonSpec, change: VersionChange): readonly Finding[] => {
  const source = chartSourceOf(addon)
  if (knownAddon(addon) !== undefined && addon.name !== 'traefik') return []
  const chart = helmArgumentsOf(source)
  return [
    finding(
      addon.name === 'traefik' ? 'asks' : 'note',
      createMessage('finding.chart-crds', { ...change, chart }),
    ),
  ]
}

const helmArgumentsOf = (source: ChartSource | undefined): string => {
  if (source === undefined || source.kind === 'cache') return 'CHART.tgz'
  return source.kind === 'repository'
    ? `${shellQuote(source.chart)} --repo ${shellQuote(source.repo)}`
    : shellQuote(source.url)
}

const checkVersionChange = (addon: AddonSpec, change: VersionChange): readonly Finding[] => {
  const refusals = addon.name === 'longhorn' ? checkLonghornVersion(change) : []
  if (refusals.length > 0) return refusals
  if (compareVersions(change.to, change.from) < 0)
    return [finding('asks', createMessage('finding.chart-downgrade', change))]
  return [
    addon.version === undefined
      ? finding('asks', createMessage('finding.chart-pin', change))
      : finding('note', createMessage('finding.chart-version', change)),
    ...checkCrds(addon, change),
  ]
}

const checkIdentity = (addon: AddonSpec, approved: AddonSpec): readonly Finding[] => {
  const { name } = addon
  if (chartNamespaceOf(addon) !== chartNamespaceOf(approved))
    return [
      finding(
        'fatal',
        createMessage('finding.chart-namespace', {
          name,
          from: chartNamespaceOf(approved),
          to: chartNamespaceOf(addon),
        }),
      ),
    ]
  const from = chartNameOf(approved)
  const to = chartNameOf(addon)
  return from === undefined || to === undefined || from === to
    ? []
    : [finding('asks', createMessage('finding.chart-replaced', { name, from, to }))]
}

/** After a failed or rolled-back change, the version that runs isn't the approved one. */
const runningVersionOf = (
  { ready, chart }: ManifestStatus,
  approved: string | undefined,
): string | undefined => (ready && chart?.rolledBack === undefined ? approved : (chart?.version ?? approved))

const checkChart = (input: ResolveInput, addon: AddonSpec, to: string | undefined): readonly Finding[] => {
  const { name } = addon
  const approved = approvedChartAddon(input, name)
  const installed = installedChartOf(input, name)
  if (approved === undefined || installed === undefined) return []
  const identity = checkIdentity(addon, approved)
  const { version } = resolvedChartOf(input.previous ?? {}, approved)
  const from = runningVersionOf(installed, version)
  if (identity.length > 0 || from === undefined || to === undefined) return identity
  return to === version || from.replace(/^v/, '') === to.replace(/^v/, '')
    ? []
    : checkVersionChange(addon, { name, from, to })
}

/** Shows and checks what a spec, or a new release of Drover, changes about charts that are installed. */
export const checkChartChanges = (input: ResolveInput): readonly Finding[] => {
  const { charts = {} } = resolveCharts(input)
  return managedAddonsOf(input.spec).flatMap((addon) =>
    addon.manifest === undefined ? checkChart(input, addon, charts[addon.name]?.version) : [],
  )
}
