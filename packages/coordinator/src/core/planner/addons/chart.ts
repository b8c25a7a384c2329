import {
  type AddonSpec,
  k3sAddonName,
  cachedChartHash,
  canonicalJson,
  type Chart,
  chartFileName,
  type ChartValues as Values,
  type Json,
} from '@drover/protocol'
import { createTextCache, type TextCache } from '@drover/protocol/spec'
import { stringify } from 'yaml'
import type { AddonFile } from './addon-file.ts'

const isValues = (value: Json | undefined): value is Values =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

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

const sourceOf = (addon: AddonSpec, { repo, chart, version: defaultVersion }: Chart): Values => {
  const { version = defaultVersion } = addon
  const cached = cachedChartHash(addon)
  if (cached !== undefined)
    return { chart: `https://%{KUBERNETES_API}%/static/charts/${chartFileName(addon.name, cached)}` }
  if (addon.chart === undefined) return { repo, chart, version }
  return addon.chart.startsWith('oci:') ? { chart: addon.chart, version } : { chart: addon.chart }
}

export const toYamlDocuments = (...objects: readonly object[]): string =>
  objects.map((object) => stringify(object, { lineWidth: 0 })).join('---\n')

/** Caches each HelmChart's YAML by the JSON of its inputs, because serializing thousands of values is slow. */
export const helmChartYamlCache: TextCache<string> = createTextCache(2_097_152)

const helmChart = (name: string, spec: Values, values: Values): string =>
  helmChartYamlCache.get(JSON.stringify([name, spec, values]), () =>
    toYamlDocuments({
      apiVersion: 'helm.cattle.io/v1',
      kind: 'HelmChart',
      metadata: { name, namespace: 'kube-system' },
      spec: { ...spec, valuesContent: stringify(values, { lineWidth: 0 }) },
    }),
  )

/**
 * Builds an add-on's HelmChart file. By default, k3s retries a failed upgrade a thousand times and uninstalls
 * the chart with all its data. This file makes it stop after five tries and keep the release.
 */
export const helmChartFile = (addon: AddonSpec, chart: Chart, values: Values = {}): AddonFile => ({
  name: addon.name,
  chart: cachedChartHash(addon),
  body: helmChart(
    k3sAddonName(addon.name),
    {
      ...sourceOf(addon, chart),
      targetNamespace: chart.space,
      createNamespace: true,
      failurePolicy: 'abort',
      backOffLimit: 5,
    },
    mergeValues(mergeValues(chart.values, values), sorted(addon.values ?? {})),
  ),
  watch: { charts: [`kube-system/${k3sAddonName(addon.name)}`], pods: [`${chart.space}/`] },
})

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
