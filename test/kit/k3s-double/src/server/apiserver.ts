import { setTimeout as wait } from 'node:timers/promises'
import { handleObjectRequest } from '../api/objects.ts'
import {
  type RouteRequest,
  statusFailure,
  jsonReply,
  type RouteResponse,
  supervisorFailure,
  textReply,
} from '../api/reply.ts'
import { parseApiTarget, RESOURCES, type ApiTarget } from '../api/resources.ts'
import { objectAt } from '../api/kube-object.ts'
import { removeMember } from '../etcd/removal.ts'
import { K3S_COMMIT } from '../context.ts'
import { type Identity, inGroup } from './identity.ts'
import { isAllowedByBinding, signApprovedRequest } from './personal-access.ts'
import { apiTarget, type ServerState } from './state.ts'

const CHECKS = [
  'ping',
  'log',
  'etcd',
  'etcd-readiness',
  'informer-sync',
  'poststarthook/generic-apiserver-start-informers',
  'shutdown',
]

const PROBE_MS = 2000

/** True if the datastore answers a read in time. etcd without a quorum doesn't. */
const isDatastoreResponsive = (state: ServerState): Promise<boolean> => {
  const read = state.store.get('/registry/health').then(
    () => true,
    () => false,
  )
  return Promise.race([read, wait(PROBE_MS, false)])
}

async function probe(state: ServerState, call: RouteRequest): Promise<RouteResponse | undefined> {
  if (!['/readyz', '/livez', '/healthz'].includes(call.path)) return undefined
  const isHealthy = call.query.getAll('exclude').includes('etcd') || (await isDatastoreResponsive(state))
  if (isHealthy && !call.query.has('verbose')) return textReply(200, 'ok')
  const lines = CHECKS.map((name) =>
    isHealthy || name !== 'etcd' ? `[+]${name} ok` : `[-]${name} failed: reason withheld`,
  )
  return textReply(
    isHealthy ? 200 : 500,
    `${lines.join('\n')}\n${call.path.slice(1)} check ${isHealthy ? 'passed' : 'failed'}\n`,
  )
}

/** Builds the `/version` response for a release such as `v1.36.2+k3s1`. */
export function versionDocument(version: string): Readonly<Record<string, string>> {
  const [, major = '1', minor = ''] = /^v(\d+)\.(\d+)/.exec(version) ?? []
  return {
    major,
    minor,
    emulationMajor: major,
    emulationMinor: minor,
    minCompatibilityMajor: major,
    minCompatibilityMinor: String(Number(minor) - 1),
    gitVersion: version,
    gitCommit: K3S_COMMIT,
    gitTreeState: 'clean',
    buildDate: '2026-06-29T16:44:07Z',
    goVersion: 'go1.26.8',
    compiler: 'gc',
    platform: `linux/${process.arch === 'arm64' ? 'arm64' : 'amd64'}`,
  }
}

function discovery(path: string): RouteResponse | undefined {
  const version = path === '/api/v1' ? 'v1' : path.replace(/^\/apis\//, '')
  if (path === '/api') return jsonReply(200, { kind: 'APIVersions', versions: ['v1'] })
  const resources = RESOURCES.filter((resource) => resource.apiVersion === version)
  if (resources.length === 0 || !/^\/(api\/v1|apis\/[^/]+\/[^/]+)$/.test(path)) return undefined
  const verbs = ['create', 'delete', 'get', 'list', 'patch', 'update']
  const list = resources.map(({ name, kind, namespaced }) => ({
    name,
    singularName: kind.toLowerCase(),
    namespaced,
    kind,
    verbs,
  }))
  return jsonReply(200, { kind: 'APIResourceList', groupVersion: version, resources: list })
}

const isControllerReadingNodes = (
  identity: Identity,
  target: ApiTarget | undefined,
  method: string,
): boolean =>
  identity.is === 'user' &&
  identity.name === 'system:k3s-controller' &&
  target?.resource.name === 'nodes' &&
  method === 'GET'

/** A node may access its own Node and Lease, k3s's controller may read Nodes, and an admin may do anything. */
function isAuthorized(identity: Identity, target: ApiTarget | undefined, method: string): boolean {
  if (inGroup(identity, 'system:masters') || isControllerReadingNodes(identity, target, method)) return true
  if (identity.is !== 'user' || !inGroup(identity, 'system:nodes') || target === undefined) return false
  const own = identity.name === `system:node:${target.name}`
  return (
    (target.resource.name === 'nodes' || target.resource.name === 'leases') &&
    (own || target.name === undefined)
  )
}

const objectsReply = async (
  state: ServerState,
  target: ApiTarget,
  call: RouteRequest,
): Promise<RouteResponse> => {
  const node =
    target.resource.name === 'nodes' && call.method === 'DELETE'
      ? await state.objects.read(target)
      : undefined
  const reply = await handleObjectRequest(state.objects, target, call)
  if (call.path.endsWith('/approval')) await signApprovedRequest(state, target)
  if (node === undefined || reply.status !== 200) return reply
  await state.objects.remove(apiTarget('secrets', `${node.metadata.name}.node-password.k3s`, 'kube-system'))
  const member = objectAt(node, 'metadata', 'annotations')['etcd.k3s.cattle.io/node-name']
  if (state.etcd !== undefined && typeof member === 'string')
    void removeMember(state.context, state.etcd.api, member)
  return reply
}

/**
 * Handles the requests that k3s forwards to kube-apiserver. Returns 503 until the API is up, and 401 without
 * a client certificate.
 */
export async function handleApiRequest(
  state: ServerState,
  call: RouteRequest,
  identity: Identity,
): Promise<RouteResponse> {
  if (!state.phase.api) return supervisorFailure(503, 'apiserver not ready')
  if (identity.is !== 'user' || identity.by !== 'certificate') return statusFailure(401, 'Unauthorized')
  const open =
    (await probe(state, call)) ??
    (call.path === '/version' ? jsonReply(200, versionDocument(state.context.version)) : discovery(call.path))
  if (open !== undefined) return open
  const target = parseApiTarget(call.path)
  const access = { user: identity.name, target, method: call.method }
  if (!isAuthorized(identity, target, call.method) && !(await isAllowedByBinding(state, access)))
    return statusFailure(
      403,
      `User "${identity.name}" cannot ${call.method.toLowerCase()} path "${call.path}"`,
    )
  return target === undefined
    ? statusFailure(404, 'the server could not find the requested resource')
    : objectsReply(state, target, call)
}
