import { MANAGED_LABELS_KEY, type ObservedNode } from '@drover/protocol'
import { parseManagedLabelsPage } from '../core/k3s/nodes/managed-labels-page.ts'

/**
 * Lists only Nodes with Drover-managed labels or taints. Full objects are needed because a Table omits both,
 * and they are paged because each is several kB.
 */
const MANAGED_NODES_PATH = `/api/v1/nodes?labelSelector=${encodeURIComponent(MANAGED_LABELS_KEY)}&limit=50`
/** The labels are cached this long for each page of Nodes, so that larger clusters are queried less often. */
const CACHE_MS_PER_PAGE = 15_000
/** How long to wait after a failed query. */
const RETRY_DELAY_MS = 2_000

/** Fetches a path from the API server. Resolves with the body on success, and null otherwise. */
export type FetchKubeApiBody = (path: string) => Promise<string | null>

/**
 * Adds the Drover-managed labels and taints to each Node in a list. Returns the list unchanged until the
 * first label query succeeds.
 */
export type AddManagedLabels = (
  get: FetchKubeApiBody,
  nodes: readonly ObservedNode[],
  refresh: boolean,
) => Promise<readonly ObservedNode[]>

type ManagedLabelsResult = { readonly given: ReadonlyMap<string, readonly string[]>; readonly pages: number }

const fetchManagedLabels = async (get: FetchKubeApiBody): Promise<ManagedLabelsResult | null> => {
  const given = new Map<string, readonly string[]>()
  let next = ''
  let pages = 0
  do {
    const body = await get(
      next === '' ? MANAGED_NODES_PATH : `${MANAGED_NODES_PATH}&continue=${encodeURIComponent(next)}`,
    )
    const page = body === null ? null : parseManagedLabelsPage(body)
    if (page === null) return null
    for (const [name, labels] of page.nodes) given.set(name, labels)
    next = page.next
    pages += 1
  } while (next !== '')
  return { given, pages }
}

/**
 * Creates a function that adds managed labels to Nodes from a cache, refreshed periodically and after each
 * step. If a refresh fails, the previous result is used.
 */
export const createLabelEnricher = (): AddManagedLabels => {
  let cached: ReadonlyMap<string, readonly string[]> | null = null
  let until = Number.NEGATIVE_INFINITY
  return async (get, nodes, refresh) => {
    if (refresh || performance.now() >= until) {
      const result = await fetchManagedLabels(get)
      cached = result?.given ?? cached
      until = performance.now() + (result === null ? RETRY_DELAY_MS : result.pages * CACHE_MS_PER_PAGE)
    }
    if (cached === null) return nodes
    // Forget deleted Nodes, because one that returns under the same name is a new Node.
    const current = new Map(nodes.map(({ name }) => [name, cached?.get(name) ?? []]))
    cached = current
    return nodes.map((node) => ({ ...node, given: [...(current.get(node.name) ?? [])] }))
  }
}
