import {
  type AddonSpec,
  cachedChartHash,
  canonicalJson,
  type Chart,
  chartFileName,
  type ChartValues,
  type ChartValues as Values,
  type Json,
  k3sAddonName,
} from '@drover/protocol'
import {
  addonTimeoutMinutes,
  chartNamespaceOf,
  type ChartSource,
  chartSourceOf,
  createTextCache,
  type TextCache,
  toHelmYaml,
} from '@drover/protocol/spec'
import { stringify } from 'yaml'
import { findSecretReferences } from '@drover/protocol/secrets'
import type { AddonFile, AddonRenderer, ChartAddon } from '../desired-state/addon-file.ts'

const loginNameOf = ({ name }: AddonSpec): string => `${name}-login`

/** Returns the fields of a HelmChart with which Helm reaches a private repository. */
const repositoryAccessOf = (addon: AddonSpec): ChartValues => {
  const { auth, ca, plainHttp } = addon
  const kind = chartSourceOf(addon)?.kind
  if (kind === 'cache') return {}
  const secret = { name: auth?.secretName ?? k3sAddonName(loginNameOf(addon)) }
  return {
    ...(auth === undefined ? {} : { [kind === 'registry' ? 'dockerRegistrySecret' : 'authSecret']: secret }),
    ...(ca === undefined ? {} : { repoCA: ca }),
    ...(plainHttp === true ? { plainHTTP: true } : {}),
  }
}

const secretContentOf = (source: ChartSource, login: object): object => {
  if (source.kind !== 'registry') return { type: 'kubernetes.io/basic-auth', stringData: login }
  const [, , host = ''] = source.url.split('/')
  const registry = /^(?:registry-1\.)?docker\.io$/.test(host) ? 'https://index.docker.io/v1/' : host
  return {
    type: 'kubernetes.io/dockerconfigjson',
    stringData: { '.dockerconfigjson': JSON.stringify({ auths: { [registry]: login } }) },
  }
}

/**
 * Renders the Secret with a repository's login. The job that uninstalls the chart also mounts this Secret, so
 * the Secret has its own file, which is removed after the chart's file.
 */
export const loginFilesOf = (addon: AddonSpec): readonly AddonFile[] => {
  const { username, password } = addon.auth ?? {}
  const source = chartSourceOf(addon)
  if (password === undefined || source === undefined || source.kind === 'cache') return []
  const name = loginNameOf(addon)
  const body = toHelmYaml({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: k3sAddonName(name), namespace: 'kube-system' },
    ...secretContentOf(source, { username, password }),
  })
  return [{ name, body, watch: { charts: [], pods: [] } }]
}

const KEY = 'values.yaml'

const isValues = (value: Json | undefined): value is Values =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const hasReference = (value: Json): boolean => findSecretReferences(JSON.stringify(value)).length > 0

/** Helm merges maps but replaces lists, so a list with a reference counts as secret altogether. */
const pickValues = (values: Values, isSecret: boolean): Values =>
  Object.fromEntries(
    Object.entries(values).flatMap(([key, value]): [string, Json][] => {
      if (!hasReference(value)) return isSecret ? [] : [[key, value]]
      if (isValues(value)) return [[key, pickValues(value, isSecret)]]
      return isSecret ? [[key, value]] : []
    }),
  )

type SplitValues = { readonly values: Values; readonly fields: Values; readonly objects: readonly object[] }

/**
 * Moves the values that refer to named secrets out of a HelmChart, into a Kubernetes Secret. Returns the
 * remaining values, the HelmChart's fields that name the Secret, and the objects to put before it.
 */
const splitSecretValues = (helmChart: string, values: Values): SplitValues => {
  if (!hasReference(values)) return { values, fields: {}, objects: [] }
  const name = `${helmChart}-values`
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace: 'kube-system' },
    stringData: { [KEY]: toHelmYaml(pickValues(values, true)) },
  }
  // The job that uninstalls the chart mounts the Secret, but k3s deletes the Secret together with the
  // HelmChart. `ignoreUpdates` makes that mount optional. The second entry has no keys, so it mounts nothing,
  // but it makes k3s upgrade the chart when the Secret changes.
  const valuesSecrets = [{ name, keys: [KEY], ignoreUpdates: true }, { name }]
  return { values: pickValues(values, false), fields: { valuesSecrets }, objects: [secret] }
}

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
const withSortedKeys = (values: Values): Values => JSON.parse(canonicalJson(values)) as Values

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

const toYamlDocuments = (...objects: readonly object[]): string =>
  objects.map((object) => toHelmYaml(object)).join('---\n')

/** Caches each HelmChart's YAML by the JSON of its inputs, because serializing thousands of values is slow. */
export const helmChartYamlCache: TextCache<string> = createTextCache(2_097_152)

const helmChart = ({ name, resolved: { isLegacy } }: ChartAddon, spec: Values, values: Values): string =>
  helmChartYamlCache.get(JSON.stringify([name, isLegacy, spec, values]), () => {
    const { values: open, fields, objects } = splitSecretValues(k3sAddonName(name), values)
    // A spec that an older release stored doesn't record whether a value such as `off` was quoted. Its values
    // are serialized as in that release, so that their meaning doesn't change.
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
  const { isLegacy, isUpgraded, forcesConflicts } = addon.resolved
  const namespace = chartNamespaceOf(addon)
  const spec = {
    ...sourceOf(addon),
    ...repositoryAccessOf(addon),
    targetNamespace: namespace,
    createNamespace: true,
    failurePolicy: 'abort',
    backOffLimit: 5,
    // Helm 4 otherwise fails on a field that kubectl has changed. An older k3s ignores the setting.
    ...(forcesConflicts ? { forceConflicts: true } : {}),
    ...(isLegacy ? {} : { timeout: `${String(addonTimeoutMinutes(addon))}m` }),
    ...(addon.bootstrap === true ? { bootstrap: true } : {}),
  }
  const layers = [(isUpgraded && chart.crdUpgradeValues) ?? {}, values, withSortedKeys(addon.values ?? {})]
  return {
    name: addon.name,
    chart: cachedChartHash(addon),
    body: helmChart(
      addon,
      spec,
      layers.reduce((all, layer) => mergeValues(all, layer), chart.values),
    ),
    // The namespace in `pods` marks this file as a chart's file. Only Drover agents before 0.7.0 wait for all
    // pods in that namespace.
    watch: { charts: [`kube-system/${k3sAddonName(addon.name)}`], pods: [`${namespace}/`] },
  }
}

/** Renders a chart that isn't built in. */
export const renderChart: AddonRenderer = (addon) => [helmChartFile(addon, { values: {} })]

/** The built-in add-on that each file of dependent objects belongs to, by the suffix of the file's name. */
export const DEPENDENT_FILE_OWNERS = {
  issuers: 'cert-manager',
  pool: 'metallb',
  board: 'monitoring',
  vip: 'traefik',
} as const

/** Builds a file of objects that depend on an add-on's chart. It is applied once the chart's pods are ready. */
export const dependentObjectsFile = (
  addon: AddonSpec,
  suffix: keyof typeof DEPENDENT_FILE_OWNERS,
  ...objects: readonly object[]
): AddonFile => ({
  name: `${addon.name}-${suffix}`,
  body: toYamlDocuments(...objects),
  watch: { charts: [], pods: [] },
})
