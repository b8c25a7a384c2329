import { isObject, tryParseJson } from '../../base/json.ts'
import { renderManifest } from '../../k3s/manifest.ts'
import { textDigest } from '../../text/text-digest.ts'
import { type KubeObject, type ParsedManifest, parseManifestObjects, fieldAt } from './manifest-objects.ts'
import { type ManifestPort, manifestPorts } from './manifest-ports.ts'
import { createDocumentParser, parseYamlLeniently } from './manifest-yaml.ts'
import { manifestSecretError, manifestSecretGuesses } from './manifest-secrets.ts'
import { type ApiObject, OUTDATED_API_VERSIONS } from './removed-apis.ts'
import { createTextCache, type TextCache } from '../text-cache.ts'
import type { SecretGuess } from '../secrets/secret-reasons.ts'

/** A file for the servers' manifests folder. Its name is that of the add-on plus `suffix`. */
type ManifestFile = { readonly suffix: string; readonly text: string; readonly sha256: string }

/** Workload kinds, whose pods' names start with the workload's name. */
const WORKLOADS: readonly string[] = ['Deployment', 'StatefulSet', 'DaemonSet']

const podsOf = ({ kind, name, namespace, fields }: KubeObject): readonly string[] => {
  if (kind === 'Pod') return [`${namespace}/${name}`]
  return WORKLOADS.includes(kind) && fieldAt(fields, 'spec', 'replicas') !== 0
    ? [`${namespace}/${name}-`]
    : []
}

const chartsOf = ({ kind, name, namespace }: KubeObject): readonly string[] =>
  kind === 'HelmChart' ? [`${namespace}/${name}`] : []

/** The first line keeps its indent, because the other lines are indented relative to it. */
const trimKeepingIndent = (text: string): string => {
  const trimmed = text.trim()
  const indent = / *$/.exec(text.slice(0, text.length - text.trimStart().length).slice(-200))?.[0] ?? ''
  return /^[#{]/.test(trimmed) ? trimmed : `${indent}${trimmed}`
}

/**
 * Puts a comment before a YAML document that starts with a brace. Otherwise k3s would read the document as
 * JSON and reject the whole file.
 */
const markFlowYaml = (text: string): string =>
  text.startsWith('{') && tryParseJson(text) === null ? `# YAML\n${text}` : text

const fileOf = (suffix: string, objects: readonly KubeObject[]): readonly ManifestFile[] => {
  if (objects.length === 0) return []
  const body = [...new Set(objects.map(({ text }) => trimKeepingIndent(text)))]
    // The first document needs no `# YAML` comment, because the file's header precedes it.
    .map((text, at) => `${at === 0 ? text : markFlowYaml(text)}\n`)
    .join('---\n')
  const text = renderManifest({ charts: objects.flatMap(chartsOf), pods: objects.flatMap(podsOf) }, body)
  return [{ suffix, text, sha256: textDigest(text) }]
}

const isDefinition = ({ kind }: KubeObject): boolean => kind === 'CustomResourceDefinition'

/**
 * Splits a manifest's objects into files, keeping their original text. CRDs get their own file, because k3s
 * never recovers if a CRD and its objects are removed from one file together.
 */
const manifestFiles = (objects: readonly KubeObject[]): readonly ManifestFile[] => [
  ...fileOf('-crds', objects.filter(isDefinition)),
  ...fileOf(
    '',
    objects.filter((object) => !isDefinition(object)),
  ),
]

/** Everything Drover needs from a manifest, so that it is parsed only once. */
export type ManifestSummary = {
  /** Why the manifest isn't allowed in a spec, or null if it is valid. */
  readonly fault: string | null
  /** Why its secrets, or its references to named secrets, aren't allowed. */
  readonly secretError: string | null
  readonly secretGuesses: readonly SecretGuess[]
  readonly files: readonly ManifestFile[]
  readonly ports: readonly ManifestPort[]
  readonly objects: readonly Pick<KubeObject, 'kind' | 'namespace' | 'name'>[]
  /** The kind and name of each object whose deletion destroys data. */
  readonly dataObjects: readonly string[]
  /** The objects whose API version some Kubernetes release has removed. */
  readonly outdatedObjects: readonly ApiObject[]
  /** The sets of values that it gives k3s's own Traefik. */
  readonly traefikValues: readonly unknown[]
}

const DATA_KINDS: readonly string[] = [
  'PersistentVolumeClaim',
  'PersistentVolume',
  'Namespace',
  'CustomResourceDefinition',
]

const traefikValuesOf = ({ kind, namespace, name, fields }: KubeObject): readonly unknown[] => {
  if (kind !== 'HelmChartConfig' || namespace !== 'kube-system' || name !== 'traefik') return []
  const text = fieldAt(fields, 'spec', 'valuesContent')
  const parsed = createDocumentParser()(typeof text === 'string' ? text : '')
  return ['value' in parsed ? parsed.value : null, fieldAt(fields, 'spec', 'values')].filter(isObject)
}

const summarize = (read: ParsedManifest): ManifestSummary => {
  const objects = read.objects ?? []
  return {
    fault: read.fault,
    secretError: manifestSecretError(objects),
    secretGuesses: manifestSecretGuesses(objects),
    files: manifestFiles(objects),
    ports: manifestPorts(objects),
    objects: objects.map(({ kind, namespace, name }) => ({ kind, namespace, name })),
    dataObjects: objects
      .filter(({ kind }) => DATA_KINDS.includes(kind))
      .map(({ kind, name }) => `${kind} ${name}`),
    outdatedObjects: objects
      .map(({ kind, name, fields }) => ({ apiVersion: String(fields['apiVersion']), kind, name }))
      .filter(({ apiVersion }) => OUTDATED_API_VERSIONS.includes(apiVersion)),
    traefikValues: objects.flatMap(traefikValuesOf),
  }
}

/** The cache size in characters: enough for 16 manifests at the size limit. */
const CACHE_SIZE = 8_388_608

/** Caches manifest summaries by text. Validation, planning and approval all need the same one. */
export const manifestSummaryCache: TextCache<ManifestSummary> = createTextCache(CACHE_SIZE)
const lenientSummaries = createTextCache<ManifestSummary>(CACHE_SIZE)

/** Validates and summarizes a manifest, using the cache. */
export const validateManifest = (text: string): ManifestSummary =>
  manifestSummaryCache.get(text, () => summarize(parseManifestObjects(text)))

/**
 * Summarizes a manifest that was already approved, perhaps by an older Drover. Its objects are returned even
 * if validation now rejects it, because k3s would delete any object missing from the files.
 */
export const summarizeApprovedManifest = (text: string): ManifestSummary => {
  const summary = validateManifest(text)
  return summary.fault === null
    ? summary
    : lenientSummaries.get(text, () => summarize(parseManifestObjects(text, parseYamlLeniently)))
}
