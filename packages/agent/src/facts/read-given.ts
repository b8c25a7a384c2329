import { GIVEN_KEY, type NodeSeen } from '@drover/protocol'
import { parseGivenPage } from '../core/parse/given-list.ts'

/**
 * Lists only Nodes with Drover-managed labels or taints. Full objects are needed because a Table omits both,
 * and they are paged because each is several kB.
 */
const GIVEN_PATH = `/api/v1/nodes?labelSelector=${encodeURIComponent(GIVEN_KEY)}&limit=50`
/** How long the result is cached, per page fetched. */
const LASTS_MS = 15_000
/** How long to wait after a failed query. */
const AGAIN_MS = 2_000

/** Fetches a path from the API server. Resolves with the body on success, and null otherwise. */
export type GetBody = (path: string) => Promise<string | null>

/**
 * Adds each Node's Drover-managed labels and taints. Leaves the Nodes unchanged if those have never been read
 * successfully.
 */
export type WithGiven = (
  get: GetBody,
  nodes: readonly NodeSeen[],
  isAnew: boolean,
) => Promise<readonly NodeSeen[]>

type Looked = { readonly given: ReadonlyMap<string, readonly string[]>; readonly pages: number }

const look = async (get: GetBody): Promise<Looked | null> => {
  const given = new Map<string, readonly string[]>()
  let next = ''
  let pages = 0
  do {
    const body = await get(next === '' ? GIVEN_PATH : `${GIVEN_PATH}&continue=${encodeURIComponent(next)}`)
    const page = body === null ? null : parseGivenPage(body)
    if (page === null) return null
    for (const [name, words] of page.nodes) given.set(name, words)
    next = page.next
    pages += 1
  } while (next !== '')
  return { given, pages }
}

/**
 * Creates a function that adds managed labels to Nodes from a cache, refreshed periodically and after each
 * step. If a refresh fails, the previous result is used.
 */
export const createWithGiven = (): WithGiven => {
  let known: ReadonlyMap<string, readonly string[]> | null = null
  let until = Number.NEGATIVE_INFINITY
  return async (get, nodes, isAnew) => {
    if (isAnew || performance.now() >= until) {
      const looked = await look(get)
      known = looked?.given ?? known
      until = performance.now() + (looked === null ? AGAIN_MS : looked.pages * LASTS_MS)
    }
    if (known === null) return nodes
    // Forget deleted Nodes, because one that returns under the same name is a new Node.
    const there = new Map(nodes.map(({ name }) => [name, known?.get(name) ?? []]))
    known = there
    return nodes.map((node) => ({ ...node, given: [...(there.get(node.name) ?? [])] }))
  }
}
