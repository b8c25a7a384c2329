import { X509Certificate } from 'node:crypto'
import { withPort } from '../../../etcd-model/member.ts'
import { objectAt, objectListAt, stringOr } from '../api/kube-object.ts'
import {
  type RouteRequest,
  jsonReply,
  type RouteResponse,
  supervisorFailure,
  textReply,
} from '../api/reply.ts'
import { ensureNodePassword } from '../agent/credentials.ts'
import { replaceBootstrap, reencryptBootstrapData } from '../datastore/bootstrap.ts'
import { readText } from '../files.ts'
import { issueCertForSharedKey } from '../pki/cluster-pki.ts'
import { criticalOptions } from './critical-options.ts'
import { handleDbInfoRequest, isFromLoopback, handleBootstrapRequest } from './etcd-routes.ts'
import { type Identity, inGroup } from './identity.ts'
import { verifyOrStoreNodePassword } from './node-password.ts'
import { apiTarget, type ServerState } from './state.ts'
import { writePasswdFile, writeTokens } from './tokens.ts'

type Route = (
  state: ServerState,
  call: RouteRequest,
  identity: Identity,
) => RouteResponse | Promise<RouteResponse>

const header = (call: RouteRequest, name: string): string => {
  const value = call.headers[name]
  return typeof value === 'string' ? value : ''
}

/**
 * Returns the requesting node's name, or an error response: 400 without a name, 401 for a deleted node's
 * certificate, and 403 for a wrong password.
 */
async function checkNode(
  state: ServerState,
  call: RouteRequest,
  identity: Identity,
): Promise<string | RouteResponse> {
  const node = header(call, 'k3s-node-name').toLowerCase()
  const password = header(call, 'k3s-node-password')
  if (node === '') return supervisorFailure(400, 'node name not set')
  if (password === '') return supervisorFailure(400, 'node password not set')
  return (await checkIdentity(state, identity, node)) ?? checkPassword(state, node, password)
}

async function checkIdentity(
  state: ServerState,
  identity: Identity,
  node: string,
): Promise<RouteResponse | undefined> {
  const own = identity.is === 'user' && identity.by === 'certificate'
  if (own && identity.name !== `system:node:${node}`)
    return supervisorFailure(400, 'header node name does not match auth node name')
  if (!state.phase.core && node !== state.context.node)
    return supervisorFailure(503, 'runtime core not ready')
  if (own && (await state.objects.read(apiTarget('nodes', node))) === undefined) {
    return supervisorFailure(401, `unable to verify node identity: nodes "${node}" not found`)
  }
  return undefined
}

/**
 * Verifies a node's password against its Secret. Until k3s's runtime core is up there are no Secrets, so only
 * this server's own password can be verified, from the local file.
 */
async function checkPassword(
  state: ServerState,
  node: string,
  password: string,
): Promise<string | RouteResponse> {
  const right = state.phase.core
    ? await verifyOrStoreNodePassword(state, node, password)
    : password === ensureNodePassword(state.context)
  if (right) return node
  return supervisorFailure(403, `unable to verify hash for node '${node}': hash does not match`)
}

const servingKubelet: Route = async (state, call, identity) => {
  const node = await checkNode(state, call, identity)
  if (typeof node !== 'string') return node
  const names = [
    node,
    'localhost',
    '127.0.0.1',
    '::1',
    ...header(call, 'k3s-node-ip')
      .split(',')
      .filter((ip) => ip !== ''),
  ]
  return textReply(
    200,
    await issueCertForSharedKey(state.context, state.pki.server, {
      keyFile: 'serving-kubelet.key',
      leaf: { commonName: node, use: 'server', names },
    }),
  )
}

const clientKubelet: Route = async (state, call, identity) => {
  const node = await checkNode(state, call, identity)
  if (typeof node !== 'string') return node
  const leaf = { commonName: `system:node:${node}`, organization: 'system:nodes', use: 'client' } as const
  return textReply(
    200,
    await issueCertForSharedKey(state.context, state.pki.client, { keyFile: 'client-kubelet.key', leaf }),
  )
}

const clientFor =
  (keyFile: string, commonName: string): Route =>
  async (state) =>
    textReply(
      200,
      await issueCertForSharedKey(state.context, state.pki.client, {
        keyFile,
        leaf: { commonName, use: 'client' },
      }),
    )

const file =
  (name: string): Route =>
  (state) =>
    textReply(200, readText(`${state.context.paths.tls}/${name}`) ?? '')

/** The packaged add-ons that create pods unless they are listed in `disable`. */
export const PACKAGED_ADD_ONS = [
  'coredns',
  'local-storage',
  'metrics-server',
  'traefik',
  'servicelb',
] as const

const config: Route = (state) =>
  jsonReply(200, {
    ClusterIPRange: { IP: '10.42.0.0', Mask: '//8AAA==' },
    ServiceIPRange: { IP: '10.43.0.0', Mask: '//8AAA==' },
    ClusterDNS: '10.43.0.10',
    HTTPSPort: 6443,
    SupervisorPort: 6443,
    ...criticalOptions(state.options),
    Disables: Object.fromEntries(state.options.all('disable').map((name) => [name, true])),
  })

const readyz: Route = (state) =>
  state.phase.core ? textReply(200, 'ok') : supervisorFailure(503, 'runtime core not ready')

/** Lists this server first, then all other control-plane nodes. */
const apiServers: Route = async (state) => {
  const nodes =
    state.phase.core && state.etcd !== undefined ? await state.objects.list(apiTarget('nodes', '')) : []
  const servers = nodes.filter(
    (node) => 'node-role.kubernetes.io/control-plane' in objectAt(node, 'metadata', 'labels'),
  )
  const addresses = servers.flatMap((node) =>
    objectListAt(node, 'status', 'addresses')
      .filter((one) => one['type'] === 'InternalIP')
      .map((one) => stringOr(one['address'])),
  )
  return jsonReply(
    200,
    [...new Set([state.nodeIp, ...addresses])].map((address) => withPort(address, 6443)),
  )
}

const AGENT_ROUTES: Readonly<Record<string, Route>> = {
  '/v1-k3s/readyz': readyz,
  '/v1-k3s/config': config,
  '/v1-k3s/apiservers': apiServers,
  '/v1-k3s/client-ca.crt': file('client-ca.crt'),
  '/v1-k3s/server-ca.crt': file('server-ca.crt'),
  '/v1-k3s/serving-kubelet.crt': servingKubelet,
  '/v1-k3s/client-kubelet.crt': clientKubelet,
  '/v1-k3s/client-kube-proxy.crt': clientFor('client-kube-proxy.key', 'system:kube-proxy'),
  '/v1-k3s/client-k3s-controller.crt': clientFor('client-k3s-controller.key', 'system:k3s-controller'),
}

/** Re-encrypts the datastore with the new token. This server still accepts the old token until it restarts. */
const rotateToken: Route = async (state, call) => {
  const { newToken }: { newToken?: unknown } = JSON.parse(call.body) as object
  if (typeof newToken !== 'string' || newToken === '') return supervisorFailure(400, 'no token')
  const { context, secrets } = state
  await reencryptBootstrapData(state.store, secrets.server, newToken)
  const ownAgent = secrets.agent !== secrets.server
  const next = { ...secrets, server: newToken, given: true, ownAgent }
  writePasswdFile(context, next)
  writeTokens(context, next, { ca: state.pki.server.certificate, ip: state.nodeIp })
  return textReply(200, '')
}

/** Stores new CAs for all servers if the current CAs signed them. This server keeps using the old ones. */
const replaceAuthorities: Route = async (state, call) => {
  const files = JSON.parse(call.body) as Readonly<Record<string, string>>
  const [next, ...chain] = certificatesIn(files['server-ca.crt'] ?? '')
  if (next === undefined || chain.length === 0)
    return supervisorFailure(500, 'new CA bundle contains only a single certificate')
  const old = certificatesIn(state.pki.server.certificate)
  const isVerified = chain.some((one) => next.checkIssued(one) && old.some((known) => one.checkIssued(known)))
  if (!isVerified) return supervisorFailure(500, 'new CA cert cannot be verified using old CA chain')
  await replaceBootstrap(state.store, state.secrets.server, call.body)
  return textReply(204, '')
}

const certificatesIn = (pem: string): readonly X509Certificate[] =>
  (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map(
    (one) => new X509Certificate(one),
  )

const SERVER_ROUTES: Readonly<Record<string, Route>> = {
  '/v1-k3s/server-bootstrap': handleBootstrapRequest,
  '/v1-k3s/token': rotateToken,
  '/v1-k3s/cert/cacerts': replaceAuthorities,
}

/** Handles `/db/info` and `/db/snapshot`. On SQLite both fail the same way with or without credentials. */
async function handleEtcdRequest(
  state: ServerState,
  call: RouteRequest,
  identity: Identity,
): Promise<RouteResponse> {
  const { etcd } = state
  if (etcd === undefined) return supervisorFailure(400, 'etcd datastore disabled')
  if (call.path === '/db/info' && identity.is === 'nobody' && isFromLoopback(call))
    return handleDbInfoRequest(etcd)
  const route: Route = () =>
    call.path === '/db/info'
      ? handleDbInfoRequest(etcd)
      : supervisorFailure(500, 'this stand-in takes no snapshots of etcd')
  return guarded(state, call, { identity, groups: ['k3s:server'], route })
}

const ETCD_ROUTES: ReadonlySet<string> = new Set(['/db/info', '/db/snapshot'])

async function guarded(
  state: ServerState,
  call: RouteRequest,
  from: { identity: Identity; groups: readonly string[]; route: Route },
): Promise<RouteResponse> {
  const reply = refuse(from.identity, from.groups) ?? (await from.route(state, call, from.identity))
  if (reply.status >= 400)
    state.context.log(
      'error',
      `Sending HTTP/1.1 ${reply.status} response to ${call.remote}: ${messageOf(reply)}`,
    )
  return reply
}

const messageOf = (reply: RouteResponse): string => /"message": "([^"]*)"/.exec(reply.body)?.[1] ?? ''

function refuse(identity: Identity, groups: readonly string[]): RouteResponse | undefined {
  if (identity.is === 'rejected') return supervisorFailure(401, 'not authorized')
  return inGroup(identity, ...groups) ? undefined : supervisorFailure(403, 'forbidden')
}

/**
 * Handles the k3s supervisor routes (`/ping`, `/cacerts`, `/v1-k3s/…`, `/db/…`). Returns undefined for API
 * server paths.
 */
export async function handleSupervisorRequest(
  state: ServerState,
  call: RouteRequest,
  identity: Identity,
): Promise<RouteResponse | undefined> {
  if (call.path === '/ping') return textReply(200, 'pong')
  if (call.path === '/cacerts') return textReply(200, state.pki.server.certificate)
  if (ETCD_ROUTES.has(call.path)) return handleEtcdRequest(state, call, identity)
  const server = SERVER_ROUTES[call.path]
  if (server !== undefined) return guarded(state, call, { identity, groups: ['k3s:server'], route: server })
  const agent = AGENT_ROUTES[call.path]
  if (agent !== undefined)
    return guarded(state, call, { identity, groups: ['k3s:agent', 'system:nodes'], route: agent })
  return undefined
}
