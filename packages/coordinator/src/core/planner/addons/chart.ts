import {
  type AddonSpec,
  addonName,
  cachedChart,
  canonicalJson,
  type Chart,
  chartFile,
  type ChartValues as Values,
  type Json,
} from '@drover/protocol'
import { stringify } from 'yaml'
import { createTextCache, type TextCache } from '../../spec/text-cache.ts'
import type { Part } from './part.ts'

const isValues = (value: Json | undefined): value is Values =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Deep-merges the spec's chart values over Drover's defaults. */
const merged = (own: Values, asked: Values): Values => {
  const entries = Object.entries(asked).map(([key, value]) => {
    const before = own[key]
    return [key, isValues(before) && isValues(value) ? merged(before, value) : value] as const
  })
  return { ...own, ...Object.fromEntries(entries) }
}

/** A stored plan has sorted keys, and the file must be the same before and after it is stored. */
const sorted = (values: Values): Values => JSON.parse(canonicalJson(values)) as Values

const sourceOf = (addon: AddonSpec, { repo, chart, version: usual }: Chart): Values => {
  const { version = usual } = addon
  const cached = cachedChart(addon)
  if (cached !== undefined)
    return { chart: `https://%{KUBERNETES_API}%/static/charts/${chartFile(addon.name, cached)}` }
  if (addon.chart === undefined) return { repo, chart, version }
  return addon.chart.startsWith('oci:') ? { chart: addon.chart, version } : { chart: addon.chart }
}

/** Serializes objects as a multi-document YAML file. */
export const textOf = (...objects: readonly object[]): string =>
  objects.map((object) => stringify(object, { lineWidth: 0 })).join('---\n')

/**
 * Caches each HelmChart's YAML by the JSON of its inputs, because serializing thousands of values is slow.
 */
export const chartBodies: TextCache<string> = createTextCache(2_097_152)

const helmChart = (name: string, spec: Values, values: Values): string =>
  chartBodies.get(JSON.stringify([name, spec, values]), () =>
    textOf({
      apiVersion: 'helm.cattle.io/v1',
      kind: 'HelmChart',
      metadata: { name, namespace: 'kube-system' },
      spec: { ...spec, valuesContent: stringify(values, { lineWidth: 0 }) },
    }),
  )

/**
 * Builds the HelmChart file for k3s to install. By default k3s uninstalls a chart whose upgrade fails, with
 * all its data, and retries a thousand times. This one stops after five tries and leaves the release in
 * place.
 */
export const chartPart = (addon: AddonSpec, about: Chart, values: Values = {}): Part => ({
  name: addon.name,
  chart: cachedChart(addon),
  body: helmChart(
    addonName(addon.name),
    {
      ...sourceOf(addon, about),
      targetNamespace: about.space,
      createNamespace: true,
      failurePolicy: 'abort',
      backOffLimit: 5,
    },
    merged(merged(about.values, values), sorted(addon.values ?? {})),
  ),
  watch: { charts: [`kube-system/${addonName(addon.name)}`], pods: [`${about.space}/`] },
})

/**
 * Builds a file of objects that depend on an add-on's chart. It is applied once the chart's pods are ready.
 */
export const usersPart = (addon: AddonSpec, what: string, ...objects: readonly object[]): Part => ({
  name: `${addon.name}-${what}`,
  body: textOf(...objects),
  watch: { charts: [], pods: [] },
})
