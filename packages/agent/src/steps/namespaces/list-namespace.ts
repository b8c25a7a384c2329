// Lists every object of a namespace through an API server that runs alone, without webhooks or other API servers.
import * as z from 'zod'
import { TRANSIENT_RESOURCES, withoutGenerated } from '../../core/namespaces/judge-object.ts'
import {
  ApiObjectSchema,
  NAMESPACES,
  objectPathOf,
  type Resource,
  type SavedObject,
} from '../../core/namespaces/saved-object.ts'
import {
  apiError,
  getList,
  getObject,
  type KubeGet,
  nullIfUnavailable,
} from '../../host/read/kube-objects.ts'

/** `unreadable` names the CRDs whose objects couldn't be listed. */
export type NamespaceContents = {
  readonly objects: readonly SavedObject[]
  readonly unreadable: readonly string[]
}

const BUILT_IN_APIS =
  '/apis/apiregistration.k8s.io/v1/apiservices?labelSelector=kube-aggregator.kubernetes.io%2Fautomanaged%3Donstart'
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions?limit=10'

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

type Api = { readonly group: string; readonly version: string }

const apiPathOf = ({ group, version }: Api): `/${string}` =>
  group === '' ? `/api/${version}` : `/apis/${group}/${version}`

const resourceOf = (api: Api, namespace: string, names: { plural: string; kind: string }): Resource => ({
  name: [names.plural, api.group].filter(Boolean).join('.'),
  kind: names.kind,
  apiVersion: [api.group, api.version].filter(Boolean).join('/'),
  path: `${apiPathOf(api)}/namespaces/${namespace}/${names.plural}`,
})

const requireFound = <T>(path: string, found: T | null): T => {
  if (found === null) throw apiError(`GET ${path}`, { status: 404, body: '' })
  return found
}

const requireList = async <T>(get: KubeGet, path: `/${string}`, schema: z.ZodType<T>): Promise<T[]> =>
  requireFound(path, await getList(get, path, schema))

/** Returns each resource once, in its preferred version. */
const listBuiltInResources = async (get: KubeGet, namespace: string): Promise<readonly Resource[]> => {
  const apis = (await requireList(get, BUILT_IN_APIS, ApiServiceSchema)).map(({ spec }) => spec)
  const found = new Map<string, Resource>()
  for (const api of apis.toSorted((a, b) => b.versionPriority - a.versionPriority)) {
    const path = apiPathOf(api)
    const { resources } = requireFound(path, await getObject(get, path, ApiResourcesSchema))
    for (const { name: plural, kind, namespaced, verbs } of resources) {
      const resource = resourceOf(api, namespace, { plural, kind })
      if (namespaced && verbs.includes('list') && verbs.includes('create'))
        found.getOrInsert(resource.name, resource)
    }
  }
  requireFound('/api/v1', found.get('secrets') ?? null)
  return [...found.values()]
}

/** The stored version needs no conversion webhook. */
const listCustomResources = async (get: KubeGet, namespace: string): Promise<readonly Resource[]> =>
  (await requireList(get, CRDS, CrdSchema)).flatMap(({ spec: { group, scope, names, versions } }) => {
    const served = versions.filter((one) => one.served)
    const version = (served.find(({ storage }) => storage) ?? served[0])?.name
    return scope === 'Namespaced' && version ? resourceOf({ group, version }, namespace, names) : []
  })

/** Returns null if the namespace doesn't exist, or is being deleted. */
export const listNamespace = async (get: KubeGet, namespace: string): Promise<NamespaceContents | null> => {
  const own = await getObject(get, objectPathOf(NAMESPACES, namespace), ApiObjectSchema)
  if (own === null || own.metadata.deletionTimestamp !== undefined) return null
  const custom = await listCustomResources(get, namespace)
  const objects: SavedObject[] = [{ resource: NAMESPACES, object: own }]
  const unreadable: string[] = []
  for (const resource of [...(await listBuiltInResources(get, namespace)), ...custom]) {
    if (TRANSIENT_RESOURCES.has(resource.name)) continue
    const listing = requireList(get, resource.path, ApiObjectSchema)
    const listed = await (custom.includes(resource) ? listing.catch(nullIfUnavailable) : listing)
    if (listed === null) unreadable.push(resource.name)
    for (const object of listed ?? []) objects.push({ resource, object })
  }
  return { objects: withoutGenerated(objects), unreadable }
}
