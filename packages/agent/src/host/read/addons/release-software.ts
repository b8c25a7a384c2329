// Finds out whether a change of a release's values has started other software, as a new image tag does.
import type { Metadata } from '../../../core/kubernetes/workload.ts'
import type { ClusterApi } from './cluster-api.ts'
import { listRevisions, readRevisionRecord } from './helm.ts'
import type { ObjectName } from './workloads.ts'

/** The answer for each pair of revisions. A record holds a whole chart, so it isn't decoded at every poll. */
export type SoftwareCache = Map<string, boolean>

/** Matches a container's image, and the fields by which operators choose one, such as `postgresVersion`. */
const SOFTWARE_FIELD = /\b(?!apiVersion\b)\w{0,40}(?:image|imageName|version|tag)["']?: +["']?[^\s"',}]+/gi

/**
 * True if the release's newest revision names an image or a version that the last one before `since` didn't.
 * Also true if that can't be read.
 */
export const hasNewSoftware = async (
  api: ClusterApi,
  release: ObjectName,
  since: number,
  cache: SoftwareCache,
): Promise<boolean> => {
  const revisions = await listRevisions(api, release)
  const [newest] = revisions
  const earlier = revisions.find(({ creationTimestamp }) => Date.parse(creationTimestamp) <= since)
  if (newest === undefined || earlier === undefined) return true
  if (newest === earlier) return false
  const key = `${earlier.uid} ${newest.uid}`
  const known = cache.get(key)
  if (known !== undefined) return known
  const before = await readSoftware(api, earlier)
  const after = await readSoftware(api, newest)
  const isNew = before === null || after === null || !after.isSubsetOf(before)
  cache.set(key, isNew)
  return isNew
}

/** Hooks count, because charts migrate their data in them. */
const readSoftware = async (api: ClusterApi, revision: Metadata): Promise<ReadonlySet<string> | null> => {
  const record = await readRevisionRecord(api, revision)
  if (record === null) return null
  return new Set(
    [record, ...(record.hooks ?? [])].flatMap(({ manifest }) => manifest.match(SOFTWARE_FIELD) ?? []),
  )
}
