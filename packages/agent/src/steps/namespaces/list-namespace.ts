// Lists every object of a namespace, and those outside that it needs, through an API server that runs alone,
// without webhooks or other API servers.
import * as z from 'zod'
import { TRANSIENT_RESOURCES } from '../../core/namespaces/judge-object.ts'
import {
  API_EXTENSIONS,
  CLUSTER_ROLE_BINDINGS,
  isHandMadeVolume,
  NAMESPACED_RIGHTS,
  referencesOf,
  servesNamespace,
} from '../../core/namespaces/outside-objects.ts'
import {
  type ApiObject,
  ApiObjectSchema,
  NAMESPACES,
  objectPathOf,
  pathOf,
  type Resource,
  type SavedObject,
  type SavedObjects,
} from '../../core/namespaces/saved-object.ts'
import {
  apiError,
  getList,
  getObject,
  getPages,
  type KubeGet,
  nullIfUnavailable,
} from '../../host/read/kube-objects.ts'

export type NamespaceContents = {
  readonly objects: SavedObjects
  /** All that the API serves. */
  readonly resources: readonly Resource[]
  /** The CRDs whose objects couldn't be listed. */
  readonly unreadable: readonly string[]
}

/**
 * Returns null if the namespace doesn't exist, or is being deleted. `store` gets the objects one at a time,
 * and by default keeps them in memory.
 */
export const listNamespace = async (
  get: KubeGet,
  namespace: string,
  store: (objects: AsyncIterable<SavedObject>) => Promise<SavedObjects> = (objects) =>
    Array.fromAsync(objects),
): Promise<NamespaceContents | null> => {
  const own = await getObject(get, objectPathOf(NAMESPACES, namespace), ApiObjectSchema)
  if (own === null || own.metadata.deletionTimestamp !== undefined) return null
  const custom = await listCustomResources(get, namespace)
  const resources = [...(await listBuiltInResources(get, namespace)), ...custom]
  const unreadable: string[] = []

  async function* list(resource: Resource, path: Resource['path']): AsyncGenerator<ApiObject> {
    try {
      for await (const page of getPages(get, path, ApiObjectSchema)) yield* requireFound(path, page)
    } catch (error) {
      if (!custom.includes(resource)) throw error
      nullIfUnavailable(error)
      if (!resource.isOutside) unreadable.push(resource.name)
    }
  }

  async function* listCandidates(namespaceObject: ApiObject): AsyncGenerator<SavedObject> {
    yield { resource: NAMESPACES, object: namespaceObject }
    for (const resource of resources)
      if (!resource.isOutside && !TRANSIENT_RESOURCES.has(resource.name))
        for await (const object of list(resource, resource.path)) yield { resource, object }
    for (const resource of resources) {
      const path = outsideListOf(resource, namespace)
      if (path === null) continue
      for await (const object of list(resource, path)) {
        const saved = { resource: outsideResourceOf(resource, object), object }
        if (object.metadata.namespace !== namespace && servesNamespace(saved, namespace)) yield saved
      }
    }
  }

  const objects = await store(withReferred(get, resources, listCandidates(own)))
  return { objects, resources, unreadable }
}

/** These belong to the hosts or to other applications. A volume comes only with its claim. */
const NEVER_FROM_OUTSIDE: readonly string[] = ['namespaces', 'nodes', 'persistentvolumes']
const MANAGED_BY_HELM = 'labelSelector=app.kubernetes.io%2Fmanaged-by%3DHelm'

/** Returns the list in which a resource may have objects that serve the namespace from outside. */
const outsideListOf = ({ name, path, isOutside }: Resource, namespace: string): Resource['path'] | null => {
  if (NAMESPACED_RIGHTS.includes(name))
    return `${path.replace(`/namespaces/${namespace}/`, '/') as Resource['path']}?${MANAGED_BY_HELM}`
  if (!isOutside || NEVER_FROM_OUTSIDE.includes(name)) return null
  return name === CLUSTER_ROLE_BINDINGS || API_EXTENSIONS.includes(name) ? path : `${path}?${MANAGED_BY_HELM}`
}

const outsideResourceOf = (resource: Resource, { metadata: { namespace } }: ApiObject): Resource => {
  if (namespace === undefined) return resource
  const path = resource.path.replace(/\/namespaces\/[^/]+\//, `/namespaces/${namespace}/`) as Resource['path']
  return { ...resource, path, isOutside: true }
}

/** Passes the objects on, followed by the cluster-wide ones that they name. */
async function* withReferred(
  get: KubeGet,
  resources: readonly Resource[],
  objects: AsyncIterable<SavedObject>,
): AsyncGenerator<SavedObject> {
  const listed = new Set<string>()
  const referred = new Map<Resource['path'], Resource>()
  for await (const saved of objects) {
    if (saved.resource.isOutside) listed.add(pathOf(saved))
    for (const reference of referencesOf(saved.object)) {
      const resource = resources.find(({ name }) => name === reference.resource)
      if (resource !== undefined) referred.set(objectPathOf(resource, reference.name), resource)
    }
    yield saved
  }
  for (const [path, resource] of referred) {
    // A custom resource's field of such a name may hold something that is no object's name.
    const object = listed.has(path)
      ? null
      : await getObject(get, path, ApiObjectSchema).catch(nullIfUnavailable)
    if (object !== null && (resource.name !== 'persistentvolumes' || isHandMadeVolume(object)))
      yield { resource, object }
  }
}

const BUILT_IN_APIS =
  '/apis/apiregistration.k8s.io/v1/apiservices?labelSelector=kube-aggregator.kubernetes.io%2Fautomanaged%3Donstart'
const CRD_LIST = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions?limit=10'

const ApiServiceSchema = z.object({
  spec: z.object({ group: z.string().default(''), version: z.string(), versionPriority: z.number() }),
})
const ApiResourcesSchema = z.object({
  resources: z.array(
    z.object({ name: z.string(), kind: z.string(), namespaced: z.boolean(), verbs: z.array(z.string()) }),
  ),
})
const CrdSchema = z.object({
  spec: z.object({
    group: z.string(),
    scope: z.string(),
    names: z.object({ plural: z.string(), kind: z.string() }),
    versions: z.array(z.object({ name: z.string(), served: z.boolean(), storage: z.boolean() })),
  }),
})

/** Returns each resource once, in its preferred version. */
const listBuiltInResources = async (get: KubeGet, namespace: string): Promise<readonly Resource[]> => {
  const apis = (await requireList(get, BUILT_IN_APIS, ApiServiceSchema)).map(({ spec }) => spec)
  const found = new Map<string, Resource>()
  for (const api of apis.toSorted((a, b) => b.versionPriority - a.versionPriority)) {
    const path = apiPathOf(api)
    const { resources } = requireFound(path, await getObject(get, path, ApiResourcesSchema))
    for (const { name: plural, kind, namespaced, verbs } of resources) {
      const resource = resourceOf(api, namespaced ? namespace : null, { plural, kind })
      if (verbs.includes('list') && verbs.includes('create')) found.getOrInsert(resource.name, resource)
    }
  }
  requireFound('/api/v1', found.get('secrets') ?? null)
  return [...found.values()]
}

/** The stored version needs no conversion webhook. */
const listCustomResources = async (get: KubeGet, namespace: string): Promise<readonly Resource[]> =>
  (await requireList(get, CRD_LIST, CrdSchema)).flatMap(({ spec: { group, scope, names, versions } }) => {
    const served = versions.filter((one) => one.served)
    const version = (served.find(({ storage }) => storage) ?? served[0])?.name
    return version ? resourceOf({ group, version }, scope === 'Namespaced' ? namespace : null, names) : []
  })

type Api = { readonly group: string; readonly version: string }

const apiPathOf = ({ group, version }: Api): `/${string}` =>
  group === '' ? `/api/${version}` : `/apis/${group}/${version}`

/** Without a namespace, the resource is cluster-wide. */
const resourceOf = (
  api: Api,
  namespace: string | null,
  names: { plural: string; kind: string },
): Resource => ({
  name: [names.plural, api.group].filter(Boolean).join('.'),
  kind: names.kind,
  apiVersion: [api.group, api.version].filter(Boolean).join('/'),
  path: `${apiPathOf(api)}${namespace === null ? '' : `/namespaces/${namespace}`}/${names.plural}`,
  ...(namespace === null && { isOutside: true }),
})

const requireList = async <T>(get: KubeGet, path: `/${string}`, schema: z.ZodType<T>): Promise<T[]> =>
  requireFound(path, await getList(get, path, schema))

const requireFound = <T>(path: string, found: T | null): T => {
  if (found === null) throw apiError(`GET ${path}`, { status: 404, body: '' })
  return found
}
