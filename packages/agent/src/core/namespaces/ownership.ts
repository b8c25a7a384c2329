// Who owns what in a snapshot's namespace. This needs all objects at once, so it works on their outlines.
import { textDigest } from '@drover/protocol'
import {
  type ApiObject,
  conditionsOf,
  isJob,
  objectPathOf,
  type OwnerReference,
  ownersOf,
  partOf,
  type Resource,
  type SavedObject,
} from './saved-object.ts'

export type Ownership = {
  /** Returns an object's owners, and theirs. */
  readonly ancestorsOf: (saved: SavedObject) => readonly SavedObject[]
  /** It owns a Job or a pod that runs once. */
  readonly ownsOneTimeWork: (saved: SavedObject) => boolean
  /** It or something that it owns, however indirectly, keeps pods running. */
  readonly hasLastingWorkload: (saved: SavedObject) => boolean
  /** One of those pods was ready. */
  readonly hadReadyPod: (saved: SavedObject) => boolean
}

const LASTING_WORKLOADS: ReadonlySet<string> = new Set([
  'deployments.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'replicasets.apps',
  'replicationcontrollers',
  'cronjobs.batch',
])

export const createOwnership = (outlines: readonly SavedObject[]): Ownership => {
  const byUid = new Map(outlines.map((saved) => [uidOf(saved), saved]))
  const ancestorsOf = (saved: SavedObject): readonly SavedObject[] => {
    const found = new Set([saved])
    for (const { object } of found) for (const { uid } of ownersOf(object)) found.add(byUid.get(uid) ?? saved)
    return [...found].slice(1)
  }
  const isAmong = (uids: readonly (string | undefined)[]) => {
    const known = new Set(uids.filter(Boolean))
    return (saved: SavedObject): boolean => known.has(uidOf(saved))
  }
  const withAncestors = (some: readonly SavedObject[]) =>
    some.flatMap((saved) => [saved, ...ancestorsOf(saved)]).map(uidOf)

  const oneTime = outlines.filter((saved) => isJob(saved) || isOneTimePod(saved))
  const lastingPods = outlines.filter((saved) => saved.resource.name === 'pods' && !isOneTimePod(saved))
  const workloads = outlines.filter(({ resource }) => LASTING_WORKLOADS.has(resource.name))
  return {
    ancestorsOf,
    ownsOneTimeWork: isAmong(oneTime.flatMap(({ object }) => ownersOf(object).map(({ uid }) => uid))),
    hasLastingWorkload: isAmong(withAncestors([...workloads, ...lastingPods])),
    hadReadyPod: isAmong(withAncestors(lastingPods.filter(({ object }) => isReady(object)))),
  }
}

/** Keeps the few hundred bytes of an object that the decisions about other objects need. */
export const outlineOf = ({ resource, object }: SavedObject): SavedObject => {
  const { name, uid, ownerReferences } = object.metadata
  const { selector, restartPolicy } = partOf(object, 'spec')
  const release = releaseOf(object)
  const labels = release === undefined ? {} : { name: release }
  return {
    resource,
    object: {
      metadata: { name, uid, ownerReferences, labels, annotations: {} },
      ...(resource.name === 'services' && { spec: { selector } }),
      ...(resource.name === 'pods' && {
        spec: { restartPolicy },
        status: { conditions: isReady(object) ? [{ type: 'Ready', status: 'True' }] : [] },
      }),
      ...(release !== undefined && {
        type: object['type'],
        data: textDigest(JSON.stringify(object['data'])),
      }),
    },
  }
}

/** Returns the release of a Secret in which Helm records a revision. */
export const releaseOf = ({ type, metadata }: ApiObject): string | undefined =>
  type === 'helm.sh/release.v1' ? metadata.labels['name'] : undefined

export const isOneTimePod = ({ resource, object }: SavedObject): boolean =>
  resource.name === 'pods' && (partOf(object, 'spec')['restartPolicy'] ?? 'Always') !== 'Always'

/** Returns the path of an owner in the API, or undefined if none of these resources has its kind. */
export const ownerPathOf = (
  resources: readonly Resource[],
  {
    apiVersion = '',
    kind,
    name,
  }: Pick<OwnerReference, 'kind' | 'name'> & { apiVersion?: string | undefined },
): `/${string}` | undefined => {
  const groupOf = (version: string): string => version.replace(/[^/]*$/, '')
  const resource = resources.find(
    (one) => one.kind === kind && groupOf(one.apiVersion) === groupOf(apiVersion),
  )
  return resource && objectPathOf(resource, name)
}

const uidOf = ({ object }: SavedObject): string | undefined => object.metadata.uid

const isReady = (pod: ApiObject): boolean =>
  pod.metadata.deletionTimestamp === undefined &&
  conditionsOf(pod).some(({ type, status }) => type === 'Ready' && status === 'True')
