import * as z from 'zod'
import {
  KubeNodeSchema,
  type LonghornLists,
  LonghornReplicaSchema,
  LonghornVolumeSchema,
} from '../../core/kubernetes/longhorn.ts'
import { parseJsonAs } from '../../core/json.ts'
import { ADMIN_IDENTITY, type KubeReader } from '../kube.ts'

/** Where Longhorn's objects are in the Kubernetes API. */
export const LONGHORN_API = '/apis/longhorn.io/v1beta2'

/** Small enough that a page of Nodes fits within the response size limit. */
const PAGE_SIZE = 100

/**
 * Fetches all pages of a list. Returns an empty list if the kind doesn't exist, and null if the request
 * fails.
 */
const list = async <T>(kube: KubeReader, path: `/${string}`, item: z.ZodType<T>): Promise<T[] | null> => {
  const schema = z.object({ metadata: z.object({ continue: z.string().default('') }), items: z.array(item) })
  const items: T[] = []
  let next = ''
  do {
    const query = `limit=${String(PAGE_SIZE)}${next === '' ? '' : `&continue=${encodeURIComponent(next)}`}`
    const response = await kube.get(ADMIN_IDENTITY, `${path}?${query}`)
    if (response?.status === 404) return []
    const page = response?.status === 200 ? parseJsonAs(schema, response.body) : null
    if (page === null) return null
    items.push(...page.items)
    next = page.metadata.continue
  } while (next !== '')
  return items
}

/**
 * Reads Longhorn's objects on a server. The lists are empty if Longhorn isn't installed. Returns null if the
 * API doesn't respond.
 */
export const readLonghornObjects = async (kube: KubeReader): Promise<LonghornLists | null> => {
  const replicas = await list(kube, `${LONGHORN_API}/replicas`, LonghornReplicaSchema)
  if (replicas === null) return null
  if (replicas.length === 0) return { replicas, volumes: [], nodes: [] }
  const volumes = await list(kube, `${LONGHORN_API}/volumes`, LonghornVolumeSchema)
  const nodes = await list(kube, '/api/v1/nodes', KubeNodeSchema)
  return volumes === null || nodes === null ? null : { replicas, volumes, nodes }
}
