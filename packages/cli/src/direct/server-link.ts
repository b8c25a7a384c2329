import { Agent, request } from 'node:https'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { API_PORT } from '@drover/protocol'
import { createTcpDialer } from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'
import { addressOf, urlOf } from '../client/urls.ts'
import { LOCAL_NETWORK_ADVICE, mayLackLocalNetwork } from '../local-network.ts'
import { createSshClient } from '../ssh/ssh-client.ts'
import { ForwardingRefusedError } from '../ssh/ssh-errors.ts'
import type { KnownServer } from './known-fleet.ts'
import { listenAndRelay } from './relay-route.ts'

/** The cluster's CA and a client certificate with its key, as PEM. */
export type Trust = { readonly ca: string; readonly cert: string; readonly key: string }

/** `url` is a loopback port unless the route is direct. */
type Route = { readonly url: string; readonly via: 'direct' | 'ssh' | 'relay' }

/** `unauthorized`: the API answers, and doesn't accept the certificate, so its readiness is unknown. */
export type ServerCheck =
  | ({ readonly is: 'ready' | 'not-ready' | 'unauthorized' } & Route)
  | { readonly is: 'unreachable'; readonly reason: string }

type Response = { readonly status: number; readonly body: string }

/**
 * A link to one server's API: direct, through ssh or through the relay. After each failure, the link searches
 * for a route again.
 */
export type ServerLink = {
  readonly name: string
  /** Asks `/readyz`. Concurrent calls share one request. */
  readonly check: () => Promise<ServerCheck>
  /** How long a check may take before it counts as late. */
  readonly patienceMs: () => number
  readonly get: (path: string) => Promise<Response>
  /** The kind of route that worked last, if there is one. */
  readonly via: () => Route['via'] | null
  /** Opens a TCP connection on the route that worked last, if there is one. */
  readonly open: () => Socket | null
  /** A kernel accepts connections however busy its machine is, so false means that the server is gone. */
  readonly acceptsConnections: () => Promise<boolean>
  readonly close: () => void
}

const TIMEOUT_MS = 5_000
const SSH_TIMEOUT_MS = 12_000
/** Direct addresses get this long before ssh is tried too. */
const SSH_AFTER_MS = 700
/** ssh gets this long before the relay is tried too. The relay comes last because it needs the coordinator. */
const RELAY_AFTER_SSH_MS = 2_000
/** The host has to connect to the coordinator before a request through the relay can begin. */
const RELAY_TIMEOUT_MS = 12_000
/** The timeout is just long enough for one retransmission of a lost SYN. */
const dialBriefly = createTcpDialer({ from: null, withinMs: 1_200 })

/** Resolves with the first success. `fallback` starts when `first` has failed, or has taken `delayMs`. */
export const hedge = <T>(first: Promise<T>, fallback: () => Promise<T>, delayMs: number): Promise<T> => {
  const hasFailed = first.then(
    () => false,
    () => true,
  )
  const isNeeded = Promise.race([hasFailed, delay(delayMs, true, { ref: false })])
  return Promise.any([first, isNeeded.then((yes) => (yes ? fallback() : first))])
}

/**
 * Thrown when every route has failed. `message` is the relay's failure, and `cause` that of the earlier
 * routes.
 */
class RelayError extends Error {}

const reasonOf = (error: unknown): string => {
  if (error instanceof RelayError) return `${reasonOf(error.cause)}; through the relay: ${error.message}`
  if (error instanceof AggregateError) {
    const isRefused = error.errors.some((one) => one instanceof ForwardingRefusedError)
    return `${reasonOf(error.errors[0])}${isRefused ? ', and sshd refuses a tunnel (AllowTcpForwarding)' : ''}`
  }
  const { name, code = '', message } = error as NodeJS.ErrnoException
  if (name === 'AbortError') return 'no answer'
  if (/CERT|VERIFY|ISSUER/.test(code))
    return `its certificate isn't accepted (${message.split(';')[0] ?? ''})`
  return { ECONNREFUSED: 'connection refused', EHOSTUNREACH: 'no route to host' }[code] ?? message
}

const throwRelayError = ({ errors: [cause, error] }: AggregateError): never => {
  const remedy = error instanceof CliError && error.remedy !== '' ? `. ${error.remedy}` : ''
  throw new RelayError(`${reasonOf(error)}${remedy}`, { cause })
}

/** Searches once for a route to a server, and manages the connections on that route. */
const openRoute = ({ name, urls, ssh, relayFolder }: KnownServer, trust: Trust | null, timeoutMs: number) => {
  // Every k3s server's certificate has the name `kubernetes`, whichever address leads to it.
  const tls = {
    ...trust,
    rejectUnauthorized: trust !== null,
    servername: 'kubernetes',
    allowPartialTrustChain: true,
  }
  const agent = new Agent({ ...tls, keepAlive: true, timeout: 30_000 })
  const tunnel = new AbortController()
  const relay = new AbortController()
  const get = ({ url, via }: Route, path: string): Promise<Response> =>
    new Promise((resolve, reject) => {
      const signal = AbortSignal.timeout(via === 'relay' ? RELAY_TIMEOUT_MS : timeoutMs)
      request(`${url}${path}`, { agent, signal }, (response) => {
        text(response).then((body) => resolve({ status: response.statusCode ?? 0, body }), reject)
      })
        .on('error', reject)
        .end()
    })
  // Unlike `/readyz`, `/ping` doesn't wait for etcd.
  const verify = (url: string, via: Route['via']): Promise<Route> =>
    get({ url, via }, '/ping').then(() => ({ url, via }))
  const throughSsh = async (): Promise<Route> => {
    if (ssh === undefined || tunnel.signal.aborted) throw new Error('there is no ssh login')
    const client = createSshClient(['-o', 'BatchMode=yes', '-o', 'ConnectTimeout=5'], false)
    tunnel.signal.addEventListener('abort', client.close)
    const timer = setTimeout(client.close, SSH_TIMEOUT_MS).unref()
    const connection = await client.connect(ssh, () => undefined).finally(() => clearTimeout(timer))
    return connection.forward(`127.0.0.1:${String(API_PORT)}`, (port) =>
      verify(urlOf('127.0.0.1', port), 'ssh'),
    )
  }
  const throughRelay = async (folder: string): Promise<Route> => {
    const { port, lastError } = await listenAndRelay(folder, name, relay.signal)
    return verify(urlOf('127.0.0.1', port), 'relay').catch((error: unknown) => {
      throw lastError() ?? error
    })
  }
  const direct = hedge(Promise.any(urls.map((url) => verify(url, 'direct'))), throughSsh, SSH_AFTER_MS)
  const relayAfterMs = SSH_AFTER_MS + (ssh === undefined ? 0 : RELAY_AFTER_SSH_MS)
  const any =
    relayFolder === undefined || trust === null
      ? direct
      : hedge(direct, () => throughRelay(relayFolder), relayAfterMs).catch(throwRelayError)
  const found = any.then((route) => {
    if (route.via !== 'ssh') tunnel.abort()
    if (route.via !== 'relay') relay.abort()
    return route
  })
  const close = (): void => {
    tunnel.abort()
    relay.abort()
    agent.destroy()
  }
  return { found, get, close }
}

const stateOf = (status: number): 'ready' | 'not-ready' | 'unauthorized' => {
  if (status === 200) return 'ready'
  return status === 401 || status === 403 ? 'unauthorized' : 'not-ready'
}

/** Without `trust`, the server's certificate isn't verified, so a check shows only that the server answers. */
export const createServerLink = (
  server: KnownServer,
  trust: Trust | null,
  timeoutMs = TIMEOUT_MS,
): ServerLink => {
  let opened: ReturnType<typeof openRoute> | null = null
  let route: Route | null = null
  let checking: Promise<ServerCheck> | null = null
  let lastMs = 0
  const close = (): void => {
    opened?.close()
    opened = null
    route = null
  }
  const get = async (path: string): Promise<Response & Route> => {
    const current = (opened ??= openRoute(server, trust, timeoutMs))
    const found = await current.found
    const began = performance.now()
    const response = await current.get(found, path)
    route = found
    lastMs = performance.now() - began
    return { ...response, ...found }
  }
  const check = (): Promise<ServerCheck> =>
    get('/readyz').then(
      ({ status, url, via }) => ({ is: stateOf(status), url, via }),
      (error: unknown) => {
        close()
        return { is: 'unreachable', reason: reasonOf(error) }
      },
    )
  return {
    name: server.name,
    check: () => (checking ??= check().finally(() => (checking = null))),
    patienceMs: () => 300 + Math.min(2 * lastMs, 700),
    get,
    via: () => route?.via ?? null,
    open: () => {
      if (route === null) return null
      const { ip: host, port } = addressOf(route.url)
      return connect({ host, port, noDelay: true, allowHalfOpen: true }).on('error', () => undefined)
    },
    acceptsConnections: async () =>
      route !== null && (await dialBriefly(addressOf(route.url))).outcome === 'open',
    close,
  }
}

export type CheckedServer = KnownServer & { readonly check: ServerCheck }

/** Checks each server once. */
export const checkServers = (
  servers: readonly KnownServer[],
  trust: Trust | null,
): Promise<CheckedServer[]> =>
  Promise.all(
    servers.map(async (server) => {
      const link = createServerLink(server, trust)
      return { ...server, check: await link.check().finally(link.close) }
    }),
  )

export const describeCheck = (check: ServerCheck): string => {
  if (check.is === 'unreachable') return `unreachable: ${check.reason}`
  const state = { ready: 'ready', 'not-ready': 'not ready', unauthorized: 'answers' }[check.is]
  return `${state}${{ direct: '', ssh: ', through ssh', relay: ', through the relay' }[check.via]}`
}

/** Returns the line about macOS's Local Network permission, if it can be why a server is unreachable. */
export const localNetworkLines = (servers: readonly CheckedServer[]): readonly string[] =>
  servers.some(
    ({ check, urls: [url = ''] }) =>
      check.is === 'unreachable' && mayLackLocalNetwork(addressOf(url).ip, check.reason),
  )
    ? [LOCAL_NETWORK_ADVICE]
    : []
