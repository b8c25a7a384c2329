/** Kubernetes object counts, keyed by the resource's path under /registry, such as `configmaps`. */
export type KubernetesObjectCounts = Readonly<Record<string, number>>

/** The datastore key prefix of all Kubernetes objects. */
export const KUBERNETES_KEY_PREFIX = '/registry/'

/** Resources that the datastore deletes when their TTL expires. */
const EXPIRING_RESOURCES: ReadonlySet<string> = new Set(['events', 'masterleases'])

/** Resources that controllers may delete at any time. */
const TRANSIENT_RESOURCES: ReadonlySet<string> = new Set([
  'leases',
  'pods',
  'jobs',
  'replicasets',
  'controllerrevisions',
  'endpointslices',
  'certificatesigningrequests',
  'services/endpoints',
])

/**
 * Returns the resource of a datastore key: its first segment, plus the second if the first is an API group.
 * Returns null if the key isn't an object.
 */
export const resourceOfKey = (key: string): string | null => {
  const [first = '', second, ...rest] = key.startsWith(KUBERNETES_KEY_PREFIX)
    ? key.slice(KUBERNETES_KEY_PREFIX.length).split('/')
    : []
  if (second === undefined || first === '') return null
  if (!first.includes('.') && first !== 'services') return first
  return rest.length === 0 ? null : `${first}/${second}`
}

/** Returns true if a datastore key holds an object that doesn't expire. */
export const isPersistentKey = (key: string): boolean => {
  const resource = resourceOfKey(key)
  return resource !== null && !EXPIRING_RESOURCES.has(resource)
}

/** Counts non-expiring objects by resource. */
export const countObjects = (keys: readonly string[]): KubernetesObjectCounts => {
  const counts = new Map<string, number>()
  for (const key of keys) {
    const resource = resourceOfKey(key)
    if (resource !== null && isPersistentKey(key)) counts.set(resource, (counts.get(resource) ?? 0) + 1)
  }
  return Object.fromEntries([...counts].toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

/** Drops the counts of resources that running controllers may delete. */
export const withoutTransientResources = (counts: KubernetesObjectCounts): KubernetesObjectCounts =>
  Object.fromEntries(Object.entries(counts).filter(([resource]) => !TRANSIENT_RESOURCES.has(resource)))

/** Describes each resource whose object count decreased, with the counts before and after. */
export const describeMissingObjects = (
  before: KubernetesObjectCounts,
  after: KubernetesObjectCounts,
): readonly string[] =>
  Object.entries(before).flatMap(([resource, count]) =>
    (after[resource] ?? 0) < count
      ? [`${resource}: ${String(count)} before, ${String(after[resource] ?? 0)} now`]
      : [],
  )
