import {
  type AddonSpec,
  cachedChartHash,
  canonicalJson,
  type Chart,
  chartFileName,
  type ChartValues as Values,
  k3sAddonName,
} from '@drover/protocol'
import {
  addonTimeoutMinutes,
  chartNamespaceOf,
  chartSourceOf,
  createTextCache,
  type TextCache,
  toHelmYaml,
} from '@drover/protocol/spec'
import { stringify } from 'yaml'
import type { AddonFile, AddonRenderer, ChartAddon } from '../desired-state/addon-file.ts'
import { repositoryAccessOf } from './repository-access.ts'
import { isValues, splitSecretValues } from './secret-values.ts'

/** Deep-merges the spec's chart values over Drover's defaults. */
const mergeValues = (defaults: Values, overrides: Values): Values => {
  const entries = Object.entries(overrides).map(([key, value]) => {
    const before = defaults[key]
    return [key, isValues(before) && isValues(value) ? mergeValues(before, value) : value] as const
  })
  return { ...defaults, ...Object.fromEntries(entries) }
}

/**
 * Sorts the keys. Storing a plan sorts them too, and the rendered file must be identical before and after
 * that.
 */
const sorted = (values: Values): Values => JSON.parse(canonicalJson(values)) as Values

const sourceOf = (addon: ChartAddon): Values => {
  const source = chartSourceOf(addon)
  const { version } = addon.resolved
  const versioned = version === undefined ? {} : { version }
  if (source === undefined) return {}
  if (source.kind === 'cache')
    return { chart: `https://%{KUBERNETES_API}%/static/charts/${chartFileName(addon.name, source.sha256)}` }
  if (source.kind === 'repository') return { repo: source.repo, chart: source.chart, ...versioned }
  return { chart: source.url, ...(source.kind === 'registry' ? versioned : {}) }
}

export const toYamlDocuments = (...objects: readonly object[]): string =>
  objects.map((object) => toHelmYaml(object)).join('---\n')

/** Caches each HelmChart's YAML by the JSON of its inputs, because serializing thousands of values is slow. */
export const helmChartYamlCache: TextCache<string> = createTextCache(2_097_152)

const helmChart = ({ name, resolved: { isLegacy } }: ChartAddon, spec: Values, values: Values): string =>
  helmChartYamlCache.get(JSON.stringify([name, isLegacy, spec, values]), () => {
    const { values: open, fields, objects } = splitSecretValues(k3sAddonName(name), values)
    // A spec that an older release stored doesn't say whether `off` was quoted, so it keeps its meaning.
    const valuesContent = isLegacy ? stringify(open, { lineWidth: 0 }) : toHelmYaml(open)
    return toYamlDocuments(...objects, {
      apiVersion: 'helm.cattle.io/v1',
      kind: 'HelmChart',
      metadata: { name: k3sAddonName(name), namespace: 'kube-system' },
      spec: { ...spec, ...fields, valuesContent },
    })
  })

/** The values that a built-in add-on has in every cluster. */
type ChartDefaults = Pick<Chart, 'values' | 'crdUpgradeValues'>

/**
 * Builds an add-on's HelmChart file. By default, k3s retries a failed upgrade a thousand times and uninstalls
 * the chart with all its data. This file makes it stop after five tries and keep the release.
 */
export const helmChartFile = (addon: ChartAddon, chart: ChartDefaults, values: Values = {}): AddonFile => {
  const { isLegacy, isUpgraded } = addon.resolved
  const namespace = chartNamespaceOf(addon)
  const spec = {
    ...sourceOf(addon),
    ...repositoryAccessOf(addon),
    targetNamespace: namespace,
    createNamespace: true,
    failurePolicy: 'abort',
    backOffLimit: 5,
    ...(isLegacy ? {} : { timeout: `${String(addonTimeoutMinutes(addon))}m` }),
    ...(addon.bootstrap === true ? { bootstrap: true } : {}),
  }
  const layers = [(isUpgraded && chart.crdUpgradeValues) ?? {}, values, sorted(addon.values ?? {})]
  return {
    name: addon.name,
    chart: cachedChartHash(addon),
    body: helmChart(
      addon,
      spec,
      layers.reduce((all, layer) => mergeValues(all, layer), chart.values),
    ),
    // The namespace marks the file as a chart's. Only Drover agents before 0.7.0 look at all its pods.
    watch: { charts: [`kube-system/${k3sAddonName(addon.name)}`], pods: [`${namespace}/`] },
  }
}

/** Renders a chart that isn't built in. */
export const renderChart: AddonRenderer = (addon) => [helmChartFile(addon, { values: {} })]

/** Builds a file of objects that depend on an add-on's chart. It is applied once the chart's pods are ready. */
export const dependentObjectsFile = (
  addon: AddonSpec,
  suffix: string,
  ...objects: readonly object[]
): AddonFile => ({
  name: `${addon.name}-${suffix}`,
  body: toYamlDocuments(...objects),
  watch: { charts: [], pods: [] },
})
