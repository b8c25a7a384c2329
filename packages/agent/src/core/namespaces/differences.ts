// Says how a restored object differs from the snapshot's, and why.
import { formatNameList } from '@drover/protocol'
import { resumeJobCommandOf } from '@drover/protocol/volumes'
import { toNewObject } from './new-object.ts'
import { finalStatusOf, wasRunning } from './one-time-work.ts'
import {
  type ApiObject,
  type Fields,
  isJob,
  isTokenSecret,
  ownersOf,
  partOf,
  type SavedObject,
} from './saved-object.ts'
import { describeNewAddresses, type LiveAddresses } from './service-addresses.ts'

const ADDRESS_FIELD = /^spec\.(?:clusterIPs?|loadBalancerIP|healthCheckNodePort|ports\.\d+\.nodePort)\b/

/** Returns phrases that follow the object's name. They name fields, but never quote their values. */
export const describeDifferences = (
  saved: SavedObject,
  restored: ApiObject | null,
  live: LiveAddresses,
): readonly string[] => {
  const { resource, object } = saved
  if (restored === null)
    return hasExpired(saved) ? [] : ['was deleted again after its creation, probably by a controller']

  const isService = resource.name === 'services'
  const contentOf = (one: ApiObject): Fields => {
    const { metadata, ...content } = toNewObject({ ...saved, object: one }, live).object
    return { ...content, labels: metadata.labels }
  }
  const changed = differingFields(contentOf(object), contentOf(restored)).filter(
    (field) => !(isService && ADDRESS_FIELD.test(field)),
  )
  const isHeld = isJob(saved) && wasRunning(object) && partOf(restored, 'spec')['suspend'] === true
  const { name, namespace = '' } = object.metadata
  return [
    ...(isService ? describeNewAddresses(object, restored, live) : []),
    ...(isHeld
      ? [
          `is suspended, because its work may already be done. To run it: ${resumeJobCommandOf(namespace, name)}`,
        ]
      : []),
    ...(isTokenSecret(object) ? ['has a new token, because the old one ended with its ServiceAccount'] : []),
    ...(changed.length > 0
      ? [`differs in ${formatNameList(changed)}, which a webhook, a controller or a person has changed`]
      : []),
    ...describeMissingOwners(saved, restored),
  ]
}

export const describeMissingOwners = ({ object }: SavedObject, restored: ApiObject): readonly string[] =>
  ownersOf(object)
    .filter(({ kind, name }) => !ownersOf(restored).some((one) => one.kind === kind && one.name === name))
    .map(({ kind, name }) => `is no longer owned by ${kind} ${name}, which is missing or has let it go`)

/** Kubernetes deletes a finished Job at once if its time to live has passed. */
const hasExpired = (saved: SavedObject): boolean =>
  isJob(saved) &&
  finalStatusOf(saved.object) !== null &&
  'ttlSecondsAfterFinished' in partOf(saved.object, 'spec')

const differingFields = (a: unknown, b: unknown, path: readonly string[] = []): readonly string[] => {
  if (a === b) return []
  const isNested = (value: unknown): value is Fields => typeof value === 'object' && value !== null
  if (!isNested(a) || !isNested(b)) return [path.join('.')]
  return Object.keys({ ...a, ...b }).flatMap((key) => differingFields(a[key], b[key], [...path, key]))
}
