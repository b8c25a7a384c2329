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

/** What the spec says goes over what Drover says, section by section. */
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

/** Objects as the text of a file. */
export const textOf = (...objects: readonly object[]): string =>
  objects.map((object) => stringify(object, { lineWidth: 0 })).join('---\n')

/** The YAML of each HelmChart, by the JSON of what it is made from: writing thousands of values is slow. */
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
 * A chart that k3s installs. By default k3s uninstalls one whose upgrade fails, with all its data, and tries
 * a thousand times: here it stops after five tries, and leaves things as they are.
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

/** Objects that the chart of an add-on has to be there for: they come when its pods are ready. */
export const usersPart = (addon: AddonSpec, what: string, ...objects: readonly object[]): Part => ({
  name: `${addon.name}-${what}`,
  body: textOf(...objects),
  watch: { charts: [], pods: [] },
})
