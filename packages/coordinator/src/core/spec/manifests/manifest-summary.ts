import { type ManifestFile, manifestFiles } from './manifest-files.ts'
import { type KubeObject, type ParsedManifest, parseManifestObjects } from './manifest-objects.ts'
import { type ManifestPort, manifestPorts } from './manifest-ports.ts'
import { parseLeniently } from './manifest-yaml.ts'
import { createTextCache, type TextCache } from '../text-cache.ts'

/** Everything Drover needs from a manifest, so that it is parsed only once. */
export type ManifestSummary = {
  /** Why the manifest isn't allowed in a spec, or null if it is valid. */
  readonly fault: string | null
  readonly files: readonly ManifestFile[]
  readonly ports: readonly ManifestPort[]
  /** The kind and name of each object whose deletion destroys data. */
  readonly dataObjects: readonly string[]
}

const DATA_KINDS: readonly string[] = [
  'PersistentVolumeClaim',
  'PersistentVolume',
  'Namespace',
  'CustomResourceDefinition',
]

/** Secrets are rejected, because a spec is visible to all its readers and is stored on every server. */
const isSecret = ({ kind, fields }: KubeObject): boolean =>
  kind === 'Secret' && (fields['data'] !== undefined || fields['stringData'] !== undefined)

const secretFault = (objects: readonly KubeObject[]): string | null => {
  const secret = objects.find(isSecret)
  return secret === undefined
    ? null
    : `secrets don't belong in a spec: create Secret ${secret.name} with kubectl, and leave it out here`
}

const summarize = (read: ParsedManifest): ManifestSummary => {
  const objects = read.objects ?? []
  return {
    fault: read.fault ?? secretFault(objects),
    files: manifestFiles(objects),
    ports: manifestPorts(objects),
    dataObjects: objects
      .filter(({ kind }) => DATA_KINDS.includes(kind))
      .map(({ kind, name }) => `${kind} ${name}`),
  }
}

/** In characters: 16 manifests at the size limit. */
const CACHE_SIZE = 8_388_608

/** Caches manifest summaries by text. Validation, planning and approval all need the same one. */
export const manifestSummaries: TextCache<ManifestSummary> = createTextCache(CACHE_SIZE)
const lenientSummaries = createTextCache<ManifestSummary>(CACHE_SIZE)

/** Validates and summarizes a manifest, using the cache. */
export const checkedManifest = (text: string): ManifestSummary =>
  manifestSummaries.get(text, () => summarize(parseManifestObjects(text)))

/**
 * Summarizes a manifest that any Drover release has accepted. It keeps its objects even if today's check
 * rejects it, because k3s deletes whatever is missing from the files.
 */
export const approvedManifest = (text: string): ManifestSummary => {
  const summary = checkedManifest(text)
  return summary.fault === null
    ? summary
    : lenientSummaries.get(text, () => summarize(parseManifestObjects(text, parseLeniently)))
}
