import { type ManifestFile, manifestFiles } from './manifest-files.ts'
import { type KubeObject, type ReadObjects, readObjects } from './manifest-objects.ts'
import { type ManifestPort, manifestPorts } from './manifest-ports.ts'
import { parseLeniently } from './manifest-yaml.ts'
import { createTextCache, type TextCache } from './text-cache.ts'

/** All that Drover needs to know of a manifest, so that it is parsed only once. */
export type ManifestSummary = {
  /** Why a spec can't have it. */
  readonly fault: string | null
  readonly files: readonly ManifestFile[]
  readonly ports: readonly ManifestPort[]
  /** Kind and name of each object whose deletion deletes data. */
  readonly dataObjects: readonly string[]
}

const HOLDS_DATA: readonly string[] = [
  'PersistentVolumeClaim',
  'PersistentVolume',
  'Namespace',
  'CustomResourceDefinition',
]

/** What a spec holds is shown to whoever may read it, and lies on the disk of each server. */
const isSecret = ({ kind, fields }: KubeObject): boolean =>
  kind === 'Secret' && (fields['data'] !== undefined || fields['stringData'] !== undefined)

const secretFault = (objects: readonly KubeObject[]): string | null => {
  const secret = objects.find(isSecret)
  return secret === undefined
    ? null
    : `secrets don't belong in a spec: create Secret ${secret.name} with kubectl, and leave it out here`
}

const summarize = (read: ReadObjects): ManifestSummary => {
  const objects = read.objects ?? []
  return {
    fault: read.fault ?? secretFault(objects),
    files: manifestFiles(objects),
    ports: manifestPorts(objects),
    dataObjects: objects
      .filter(({ kind }) => HOLDS_DATA.includes(kind))
      .map(({ kind, name }) => `${kind} ${name}`),
  }
}

/** In characters: 16 manifests at the size limit. */
const CACHE_SIZE = 8_388_608

/** The summary of each manifest, by its text. Checking, planning and approving all ask for the same one. */
export const manifestSummaries: TextCache<ManifestSummary> = createTextCache(CACHE_SIZE)
const lenientSummaries = createTextCache<ManifestSummary>(CACHE_SIZE)

/** Checks a manifest, unless the cache has the result. */
export const checkedManifest = (text: string): ManifestSummary =>
  manifestSummaries.get(text, () => summarize(readObjects(text)))

/**
 * The summary of a manifest that has passed the check of any release. One that today's check refuses keeps
 * its objects, because k3s would delete whatever is missing from the files.
 */
export const approvedManifest = (text: string): ManifestSummary => {
  const summary = checkedManifest(text)
  return summary.fault === null
    ? summary
    : lenientSummaries.get(text, () => summarize(readObjects(text, parseLeniently)))
}
