import { builtInAddonChart, cachedChartHash } from '../../k3s/charts.ts'
import type { AddonSpec } from '../../resources/addon-spec.ts'

/** Where Helm gets an add-on's chart from. A version can be chosen only for a repository or a registry. */
export type ChartSource =
  | { readonly kind: 'repository'; readonly repo: string; readonly chart: string }
  | { readonly kind: 'registry' | 'archive'; readonly url: string }
  | { readonly kind: 'cache'; readonly sha256: string }

const sourceOfUrl = (url: string): ChartSource => ({
  kind: url.startsWith('oci:') ? 'registry' : 'archive',
  url,
})

/** Returns the source of an add-on's chart, or undefined if the add-on doesn't name one completely. */
export const chartSourceOf = (addon: AddonSpec): ChartSource | undefined => {
  const sha256 = cachedChartHash(addon)
  if (sha256 !== undefined) return { kind: 'cache', sha256 }
  const builtIn = builtInAddonChart(addon)
  const { chart = builtIn?.chart, repository: repo = builtIn?.repo } = addon
  if (chart === undefined) return undefined
  if (chart.includes('://')) return sourceOfUrl(chart)
  if (repo === undefined) return undefined
  return repo.startsWith('oci:')
    ? sourceOfUrl(`${repo.replace(/\/$/, '')}/${chart}`)
    : { kind: 'repository', repo, chart }
}

/** Returns the name of an add-on's chart, or undefined if it comes from an archive. */
export const chartNameOf = (addon: AddonSpec): string | undefined => {
  const source = chartSourceOf(addon)
  if (source?.kind === 'repository') return source.chart
  return source?.kind === 'registry' ? /([^/:@]+)(?:[:@][^/]*)?$/.exec(source.url)?.[1] : undefined
}

export const chartNamespaceOf = (addon: AddonSpec): string =>
  addon.namespace ?? builtInAddonChart(addon)?.space ?? addon.name

/** Large images may have to be pulled over a slow link first. */
const DEFAULT_TIMEOUT = '15m'

/** Returns how long an add-on may take to become ready, in minutes. */
export const addonTimeoutMinutes = ({ timeout = DEFAULT_TIMEOUT }: Pick<AddonSpec, 'timeout'>): number =>
  Number.parseInt(timeout, 10) * (timeout.endsWith('h') ? 60 : 1)
