/** Kubernetes object counts, keyed by the resource's path under /registry, such as `configmaps`. */
export type ObjectCounts = Readonly<Record<string, number>>

/** The datastore key prefix of all Kubernetes objects. */
export const REGISTRY = '/registry/'

/** Resources that the datastore deletes when their TTL expires. */
const EXPIRE: ReadonlySet<string> = new Set(['events', 'masterleases'])

/** Resources that controllers may delete at any time. */
const COME_AND_GO: ReadonlySet<string> = new Set([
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
export const resourceOf = (key: string): string | null => {
  const [first = '', second, ...rest] = key.startsWith(REGISTRY) ? key.slice(REGISTRY.length).split('/') : []
  if (second === undefined || first === '') return null
  if (!first.includes('.') && first !== 'services') return first
  return rest.length === 0 ? null : `${first}/${second}`
}

/** Returns true if a datastore key holds an object that doesn't expire. */
export const stays = (key: string): boolean => {
  const resource = resourceOf(key)
  return resource !== null && !EXPIRE.has(resource)
}

/** Counts non-expiring objects by resource. */
export const countObjects = (keys: readonly string[]): ObjectCounts => {
  const counts = new Map<string, number>()
  for (const key of keys) {
    const resource = resourceOf(key)
    if (resource !== null && stays(key)) counts.set(resource, (counts.get(resource) ?? 0) + 1)
  }
  return Object.fromEntries([...counts].toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

/** Drops the counts of resources that running controllers may delete. */
export const atRest = (counts: ObjectCounts): ObjectCounts =>
  Object.fromEntries(Object.entries(counts).filter(([resource]) => !COME_AND_GO.has(resource)))

/** Describes each resource whose object count decreased, with the counts before and after. */
export const fewer = (had: ObjectCounts, has: ObjectCounts): readonly string[] =>
  Object.entries(had).flatMap(([resource, count]) =>
    (has[resource] ?? 0) < count
      ? [`${resource}: ${String(count)} before, ${String(has[resource] ?? 0)} now`]
      : [],
  )
