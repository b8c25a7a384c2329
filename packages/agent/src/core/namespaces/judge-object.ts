// Decides what a restore does with each object that a snapshot has in a namespace.
import { isSameJson, type Json } from '@drover/protocol'
import { LOAD_LABEL, type ObjectOutcome } from '@drover/protocol/volumes'
import * as z from 'zod'
import { isTokenSecret, takenAddressesOf } from './new-object.ts'
import { type ApiObject, isUnfinished, partOf, pathOf, type SavedObject } from './saved-object.ts'

/** What the cluster has now. */
export type LiveState = {
  /** The saved objects that exist, by path. */
  readonly objects: ReadonlyMap<string, ApiObject>
  /** The resources that it doesn't serve. */
  readonly missingApis: ReadonlySet<string>
  /** The cluster IPs and node ports of all Services. */
  readonly addresses: ReadonlySet<unknown>
  /** The Secrets in the namespace in which Helm records its releases. */
  readonly releases: readonly ApiObject[]
}

/** These describe a moment. A new VolumeSnapshot would be of the data that the claim has now. */
export const TRANSIENT_RESOURCES: ReadonlySet<string> = new Set([
  'events',
  'events.events.k8s.io',
  'leases.coordination.k8s.io',
  'volumesnapshots.snapshot.storage.k8s.io',
])

const isGenerated = ({ resource, object }: SavedObject, all: readonly SavedObject[]): boolean => {
  const { name, labels, deletionTimestamp, ownerReferences = [] } = object.metadata
  if (deletionTimestamp !== undefined || LOAD_LABEL in labels) return true
  if (ownerReferences.some(({ kind }) => kind === 'Pod')) return true
  if (resource.name === 'configmaps') return name === 'kube-root-ca.crt'
  const selectsPods = ({ resource: other, object: service }: SavedObject): boolean =>
    other.name === 'services' && service.metadata.name === name && 'selector' in partOf(service, 'spec')
  return resource.name === 'endpoints' && all.some(selectsPods)
}

/** Drops what Kubernetes or Drover creates without being asked, and what was being deleted. */
export const withoutGenerated = (all: readonly SavedObject[]): readonly SavedObject[] =>
  all.filter((saved) => !isGenerated(saved, all))

const ConditionsSchema = z.array(z.object({ type: z.string(), status: z.string() })).catch([])
const JOB_ENDS: readonly string[] = ['Complete', 'Failed', 'SuccessCriteriaMet', 'FailureTarget']

const hasFinished = ({ resource, object }: SavedObject): boolean => {
  const { phase, conditions } = partOf(object, 'status')
  if (resource.name === 'pods') return phase === 'Succeeded' || phase === 'Failed'
  return (
    resource.name === 'jobs.batch' &&
    ConditionsSchema.parse(conditions).some(
      ({ type, status }) => status === 'True' && JOB_ENDS.includes(type),
    )
  )
}

const releaseOf = ({ type, metadata }: ApiObject): string | undefined =>
  type === 'helm.sh/release.v1' ? metadata.labels['name'] : undefined

const hasSameData = (a: ApiObject, b: ApiObject): boolean =>
  ['data', 'binaryData'].every((part) => isSameJson(partOf(a, part) as Json, partOf(b, part) as Json))

/** Helm takes a release's highest revision for the current one, so two histories must not be mixed. */
const releasesChangedSince = (all: readonly SavedObject[], { releases }: LiveState): ReadonlySet<unknown> => {
  const saved = all.map(({ object }) => object).filter(releaseOf)
  const isSaved = (live: ApiObject): boolean =>
    saved.some((one) => one.metadata.name === live.metadata.name && hasSameData(one, live))
  return new Set(releases.filter((live) => !isSaved(live)).flatMap((live) => releaseOf(live) ?? []))
}

const differs = ({ resource, object }: SavedObject, live: ApiObject): boolean =>
  ['secrets', 'configmaps'].includes(resource.name) &&
  releaseOf(object) === undefined &&
  !isTokenSecret(object) &&
  !hasSameData(object, live)

const creationOf = (saved: SavedObject, { addresses }: LiveState): ObjectOutcome => {
  if (isTokenSecret(saved.object)) return 'new-token'
  return takenAddressesOf(saved, addresses).length > 0 ? 'new-address' : 'created'
}

/** Returns a function that gives the outcome for one of these objects. */
export const createObjectJudge = (all: readonly SavedObject[], state: LiveState) => {
  const changedReleases = releasesChangedSince(all, state)
  return (saved: SavedObject): ObjectOutcome => {
    const { resource, object } = saved
    const live = state.objects.get(pathOf(saved))
    if (object.metadata.ownerReferences?.some(({ controller }) => controller)) return 'owned'
    if (live !== undefined && isUnfinished(live)) return 'created'
    if (live !== undefined) return differs(saved, live) ? 'differs' : 'exists'
    if (hasFinished(saved)) return 'finished'
    if (changedReleases.has(releaseOf(object))) return 'other-release'
    return state.missingApis.has(resource.name) ? 'no-api' : creationOf(saved, state)
  }
}
