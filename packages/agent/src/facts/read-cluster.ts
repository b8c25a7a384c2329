import { DRAINED_LABEL, MANAGED_LABELS_KEY, type ObservedNode, TIME_LIMITS_MS } from '@drover/protocol'
import { parseNodeList, parseVoterConditions } from '../core/kubernetes/node-list.ts'
import { TABLE_ACCEPT_HEADER } from '../core/kubernetes/table.ts'
import { DECLARED_OFF_LABEL, parseDeclaredOffNodes } from '../core/kubernetes/out-of-service.ts'
import { LabelledNodeSchema, managedLabelsOf } from '../core/kubernetes/managed-labels.ts'
import { getList, type KubeGet, nullIfUnavailable, PAGE_SIZE } from '../host/read/kube-objects.ts'
import type { LoopbackClient, LoopbackResponse } from '../host/loopback.ts'
import { absolutePath } from '../host/path.ts'

/**
 * Lists only Nodes with Drover-managed labels or taints. Full objects are needed because a Table omits both,
 * and they are paged because each is several kB.
 */
const MANAGED_NODES_PATH = `/api/v1/nodes?labelSelector=${encodeURIComponent(MANAGED_LABELS_KEY)}` as const
/** The labels are cached this long for each page of Nodes, so that larger clusters are queried less often. */
const CACHE_MS_PER_PAGE = 15_000
/** How long to wait after a failed query. */
const RETRY_DELAY_MS = 2_000

/**
 * Adds data from a separate query to a list of Nodes. Returns the list unchanged until that query has
 * succeeded once.
 */
type AddToNodes = (
  get: KubeGet,
  nodes: readonly ObservedNode[],
  refresh: boolean,
) => Promise<readonly ObservedNode[]>

/**
 * Creates a function that adds managed labels to Nodes from a cache, refreshed periodically and after each
 * step. If a refresh fails, the previous result is used.
 */
const createLabelEnricher = (): AddToNodes => {
  let cached: ReadonlyMap<string, readonly string[]> | null = null
  let until = Number.NEGATIVE_INFINITY
  return async (get, nodes, refresh) => {
    if (refresh || performance.now() >= until) {
      const listed = await getList(get, MANAGED_NODES_PATH, LabelledNodeSchema).catch(nullIfUnavailable)
      if (listed !== null) cached = new Map(listed.map((node) => [node.metadata.name, managedLabelsOf(node)]))
      const pages = Math.max(1, Math.ceil((listed?.length ?? 0) / PAGE_SIZE))
      until = performance.now() + (listed === null ? RETRY_DELAY_MS : pages * CACHE_MS_PER_PAGE)
    }
    if (cached === null) return nodes
    // Forget deleted Nodes, because one that returns under the same name is a new Node.
    const current = new Map(nodes.map(({ name }) => [name, cached?.get(name) ?? []]))
    cached = current
    return nodes.map((node) => ({ ...node, given: [...(current.get(node.name) ?? [])] }))
  }
}

const DECLARED_OFF_PATH = `/api/v1/nodes?labelSelector=${encodeURIComponent(DECLARED_OFF_LABEL)}` as const

/**
 * Creates a function that flags the Nodes that are declared off. It queries the API when a refresh is due,
 * and on every poll while a Node isn't Ready or is flagged. If the query fails, the previous result is used.
 */
const createDeclaredOffEnricher = (): AddToNodes => {
  let names: ReadonlySet<string> = new Set()
  return async (get, nodes, refresh) => {
    if (refresh || names.size > 0 || nodes.some(({ ready }) => !ready)) {
      const response = await get(DECLARED_OFF_PATH)
      if (response?.status === 200) names = parseDeclaredOffNodes(response.body) ?? names
    }
    return nodes.map((node) => (names.has(node.name) ? { ...node, declaredOff: true } : node))
  }
}

/**
 * Sets includeObject=None, because otherwise each row of the Table response carries several kB of Node
 * metadata.
 */
const NODES_PATH = '/api/v1/nodes?includeObject=None'
/**
 * Lists the etcd servers as full Node objects, because the compact Table format omits the EtcdIsVoter
 * condition.
 */
const VOTERS_PATH = '/api/v1/nodes?labelSelector=node-role.kubernetes.io%2Fetcd%3Dtrue'
/**
 * Lists the Nodes that Drover has drained, by label, because the main Node list has no labels. Queried
 * periodically, and on every poll while any Node is cordoned.
 */
const DRAINED_PATH = `${NODES_PATH}&labelSelector=${encodeURIComponent(DRAINED_LABEL)}`
/** Matches the interval at which k3s updates the EtcdIsVoter condition. */
const VOTERS_CACHE_MS = 15_000
const MAX_BODY_BYTES = 8_388_608

/** The URL of a server's Kubernetes API, the folder with k3s's admin credentials, and a client to reach it. */
export type KubeApiEndpoint = { readonly url: string; readonly tls: string; readonly request: LoopbackClient }

/** Whether the API server's /readyz succeeded, and its Nodes sorted by name (null if they couldn't be listed). */
export type KubeApiStatus = { readonly ready: boolean; readonly nodes: readonly ObservedNode[] | null }

/**
 * Queries this host's API server. Returns null if it doesn't respond in time or its certificate isn't the
 * cluster's. `refresh` bypasses cached values.
 */
export type KubeApiPoller = (refresh?: boolean) => Promise<KubeApiStatus | null>

/**
 * Creates a reader for /readyz and the Node list that uses k3s's admin client certificate. Each request gets
 * `timeoutMs`, and a poll twice that, so that the other facts stay fresh.
 */
export const createKubeApiPoller = (
  source: KubeApiEndpoint,
  timeoutMs: number = TIME_LIMITS_MS.response,
): KubeApiPoller => {
  const credentials = {
    ca: absolutePath(`${source.tls}/server-ca.crt`),
    cert: absolutePath(`${source.tls}/client-admin.crt`),
    key: absolutePath(`${source.tls}/client-admin.key`),
  }
  let voters: { readonly at: number; readonly conditions: ReadonlyMap<string, boolean> } = {
    at: Number.NEGATIVE_INFINITY,
    conditions: new Map(),
  }
  const addManagedLabels = createLabelEnricher()
  const addDeclaredOff = createDeclaredOffEnricher()
  return async (refresh = false) => {
    const endsAt = performance.now() + 2 * timeoutMs
    const get = (path: string, accept: string): Promise<LoopbackResponse | null> => {
      const leftMs = Math.max(0, Math.min(timeoutMs, Math.ceil(endsAt - performance.now())))
      return source.request({
        url: source.url + path,
        ...credentials,
        accept,
        timeoutMs: leftMs,
        maxBytes: MAX_BODY_BYTES,
      })
    }
    const ready = await get('/readyz', 'text/plain')
    if (ready === null) return null
    if (ready.status !== 200) return { ready: false, nodes: null }
    const isDue = performance.now() - voters.at >= VOTERS_CACHE_MS
    const nodes = await listNodes((path) => get(path, TABLE_ACCEPT_HEADER), isDue)
    if (isDue) {
      const response = await get(VOTERS_PATH, 'application/json')
      if (response?.status === 200)
        voters = { at: performance.now(), conditions: parseVoterConditions(response.body) }
    }
    const getJson: KubeGet = (path) => get(path, 'application/json')
    if (nodes === null) return { ready: true, nodes }
    const labelled = await addManagedLabels(getJson, withVoters(nodes, voters.conditions), refresh)
    return { ready: true, nodes: await addDeclaredOff(getJson, labelled, isDue) }
  }
}

const nodesFromResponse = (response: LoopbackResponse | null): readonly ObservedNode[] | null =>
  response?.status === 200 ? parseNodeList(response.body) : null

/** Lists all Nodes and flags those that Drover has drained. Returns null if either query fails. */
const listNodes = async (
  get: (path: string) => Promise<LoopbackResponse | null>,
  isDue: boolean,
): Promise<readonly ObservedNode[] | null> => {
  const nodes = nodesFromResponse(await get(NODES_PATH))
  if (nodes === null || !(isDue || nodes.some(({ cordoned }) => cordoned))) return nodes
  const drained = nodesFromResponse(await get(DRAINED_PATH))
  const names = new Set(drained?.map(({ name }) => name))
  return drained === null
    ? null
    : nodes.map((node) => (names.has(node.name) ? { ...node, drained: true } : node))
}

const withVoters = (
  nodes: readonly ObservedNode[],
  conditions: ReadonlyMap<string, boolean>,
): readonly ObservedNode[] =>
  nodes.map((node) => {
    const etcdIsVoter = conditions.get(node.name)
    return etcdIsVoter === undefined ? node : { ...node, etcdIsVoter }
  })
