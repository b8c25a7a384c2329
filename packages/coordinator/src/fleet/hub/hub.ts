import { type IncomingMessage, STATUS_CODES } from 'node:http'
import type { Duplex } from 'node:stream'
import {
  type AcceptMessage,
  AGENT_WEBSOCKET_PATH,
  type CloseCode,
  HELLO_OFFSETS,
  MESSAGE_BODY_LIMITS,
  SIGNATURE_LENGTH,
  SUBPROTOCOL,
  WIRE_LIMITS,
} from '@drover/protocol/wire'
import type { AdmissionDecision, AdmissionPolicy } from '@drover/protocol/node'
import { type WebSocket, WebSocketServer } from 'ws'
import { rateLimitKeyOfIp } from './address-key.ts'
import { createHandshakeLimiter, type HandshakeLimiter } from './admission.ts'
import { type ConnectionContext, serveConnection } from './connection.ts'
import { DEFAULT_HUB_LIMITS, type HubLimits, MAX_HEADERS } from './policy.ts'
import { createSessionRegistry, type SessionRegistry } from './session-registry.ts'
import { type Batcher, createBatcher } from './batcher.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import type { HubHandler, HubMessageSchemas, HubOptions, HubSession } from './types.ts'
import { mayReceive } from './agent-floor.ts'

/** The HTTP statuses with which a WebSocket upgrade can be refused. */
type UpgradeRefusal = 400 | 403 | 405 | 426 | 429 | 431 | 503

/**
 * Validates an agent's WebSocket upgrade request. Returns the status to refuse it with, or null. Browsers,
 * which send Origin, are always refused.
 */
const validateUpgrade = (request: IncomingMessage, head: Uint8Array): UpgradeRefusal | null => {
  const { headers } = request
  if (request.rawHeaders.length >= MAX_HEADERS * 2) return 431
  if (request.method !== 'GET') return 405
  if (headers.origin !== undefined) return 403
  if (headers['sec-websocket-version'] !== '13') return 426
  if (request.url !== AGENT_WEBSOCKET_PATH || headers['sec-websocket-protocol'] !== SUBPROTOCOL) return 400
  const hasBody = headers['content-length'] !== undefined || headers['transfer-encoding'] !== undefined
  return hasBody || head.length > 0 ? 400 : null
}

/** Builds the raw HTTP response for a refused upgrade. It echoes nothing from the request. */
const upgradeRefusalResponse = (status: UpgradeRefusal): string => {
  const extra = status === 426 ? 'Sec-WebSocket-Version: 13\r\nUpgrade: websocket\r\n' : ''
  return `HTTP/1.1 ${String(status)} ${STATUS_CODES[status] ?? ''}\r\n${extra}Connection: close\r\nContent-Length: 0\r\n\r\n`
}

/**
 * The most that a peer needs to send before it is authenticated: the HELLO handshake message and its framing,
 * with room for a close frame.
 */
const MAX_UNAUTHENTICATED_BYTES = HELLO_OFFSETS.body + WIRE_LIMITS.helloBody + 2 * SIGNATURE_LENGTH + 1_024

/**
 * Limits the bytes that an unauthenticated peer may send, including incomplete messages, so that many such
 * peers can't exhaust memory. Call `lift` once the host is authenticated.
 */
const limitUnauthenticatedBytes = (socket: Duplex, onExceeded: () => void): { lift: () => void } => {
  let received = 0
  const count = (chunk: Buffer): void => {
    received += chunk.length
    if (received > MAX_UNAUTHENTICATED_BYTES) onExceeded()
  }
  socket.on('data', count)
  return {
    lift: () => {
      socket.off('data', count)
    },
  }
}

/** Heartbeats and their acknowledgements are most of a large fleet's frames, and each has a signature. */
const SLOW_HEARTBEAT_FROM_SESSIONS = 1_000

/** Returns the limits that ACCEPT announces to a host while `sessions` others are connected. */
export const offeredLimits = (policy: HubLimits, sessions: number): AcceptMessage['limits'] => {
  const factor = sessions < SLOW_HEARTBEAT_FROM_SESSIONS ? 1 : 2
  return {
    heartbeatMs: policy.times.heartbeat * factor,
    deadMs: policy.times.dead * factor,
    controlBody: MESSAGE_BODY_LIMITS.control,
    inventoryEveryMs: Math.ceil(1000 / policy.perNode.inventory.perSecond),
  }
}

/** Manages the WebSocket sessions with hosts: at most one per host, and only for authenticated hosts. */
export type Hub = {
  /** Handles the upgrade requests of an HTTPS server. */
  handleUpgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void
  sessions: () => HubSession[]
  session: (nodeId: string) => HubSession | undefined
  /** Closes a host's session. Returns false if it has none. */
  close: (nodeId: string, code: CloseCode) => boolean
  /** Closes all connections with 1001 and accepts no new ones. */
  stop: () => void
}

/** Creates a hub. Attach it to a server that accepts only TLS 1.3 and uses `HTTP_SERVER_LIMITS`. */
export const createHub = <M extends HubMessageSchemas>(options: HubOptions<M>): Hub => {
  const policy: HubLimits = { ...DEFAULT_HUB_LIMITS, ...options.policy }
  const events = options.events ?? {}
  const admission = createHandshakeLimiter(policy)
  const roster = createSessionRegistry(events, admission)
  const sockets = new Set<WebSocket>()
  const internals: HubInternals = { policy, admission, roster, batcher: createBatcher(policy.times.batch) }
  const web = webSocketServer(policy)
  let isStopped = false

  const rejectUpgrade = (socket: Duplex, address: string, status: UpgradeRefusal): void => {
    socket.on('error', () => undefined)
    socket.end(upgradeRefusalResponse(status), () => socket.destroy())
    events.onRejected?.({ address, close: status, reason: 'upgrade', code: null })
  }
  const handleUpgrade: Hub['handleUpgrade'] = (request, socket, head) => {
    const address = unmapIpv4(request.socket.remoteAddress ?? '')
    const status = isStopped ? 503 : validateUpgrade(request, head)
    if (status !== null) return rejectUpgrade(socket, address, status)
    const slot = admission.enter(rateLimitKeyOfIp(address))
    if (slot === null) return rejectUpgrade(socket, address, 429)
    socket.once('close', slot.leave)
    web.handleUpgrade(request, socket, head, (ws) => {
      sockets.add(ws)
      ws.once('close', () => sockets.delete(ws))
      const bound = limitUnauthenticatedBytes(socket, () => ws.terminate())
      serveConnection(
        ws,
        connectionContext(options, internals, { address, onAuthenticated: bound.lift, leave: slot.leave }),
      )
    })
  }
  const livenessTimer = setInterval(() => {
    const now = options.monotonic()
    for (const open of roster.all()) open.checkAlive(now)
  }, policy.times.check)
  livenessTimer.unref()
  return {
    handleUpgrade,
    sessions: () => roster.all().map((open) => open.session),
    session: (nodeId) => roster.get(nodeId)?.session,
    close: (nodeId, code) => {
      const found = roster.get(nodeId)
      found?.session.close(code)
      return found !== undefined
    },
    stop: () => {
      isStopped = true
      events.onStop?.()
      clearInterval(livenessTimer)
      for (const socket of sockets) socket.close(1001)
    },
  }
}

type HubInternals = {
  policy: HubLimits
  admission: HandshakeLimiter
  roster: SessionRegistry
  batcher: Batcher
}
type Origin = { address: string; onAuthenticated: () => void; leave: () => void }

const webSocketServer = (policy: HubLimits): WebSocketServer => {
  const limits = {
    maxPayload: WIRE_LIMITS.message,
    maxFragments: WIRE_LIMITS.fragments,
    maxBufferedChunks: WIRE_LIMITS.bufferedChunks,
    closeTimeout: policy.times.close,
  }
  return new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    handleProtocols: () => SUBPROTOCOL,
    ...limits,
  })
}

const connectionContext = <M extends HubMessageSchemas>(
  options: HubOptions<M>,
  internals: HubInternals,
  origin: Origin,
): ConnectionContext => {
  const { identity, monotonic, messages, decoders = {} } = options
  const { policy, admission, roster, batcher } = internals
  const events = options.events ?? {}
  const handshake = {
    identity,
    bootId: identity.bootId,
    remoteAddress: origin.address,
    offer: (host?: Pick<HubSession, 'nodeId' | 'hello'>) => ({
      ...options.handshake.offer(host),
      limits: {
        ...offeredLimits(policy, roster.size()),
        ...(host !== undefined && mayReceive(host) ? { confirmsFacts: true as const } : {}),
      },
    }),
    budget: () => admission.spendSignature(rateLimitKeyOfIp(origin.address), monotonic()),
    decide: withSessionLimit(options.handshake.decide, internals),
  }
  // The cast is safe, because each handler receives only bodies validated by its own message's schema.
  const handlers = options.handlers as Readonly<Record<string, HubHandler<never>>>
  return {
    greeting: {
      handshake,
      helloMs: policy.times.hello,
      onRejected: (rejection) => events.onRejected?.(rejection),
    },
    session: { key: identity.key, messages, handlers, decoders, policy, batcher, events, monotonic },
    onOpen: roster.add,
    onClosed: roster.remove,
    onAuthenticated: origin.onAuthenticated,
    leave: origin.leave,
  }
}

/**
 * Wraps the admission policy so that hosts are refused with `busy` while the maximum number of sessions is
 * open. No join token is consumed in that case.
 */
const withSessionLimit = (decide: AdmissionPolicy, internals: HubInternals): AdmissionPolicy => {
  const busy: AdmissionDecision = { ok: false, code: 'busy', retryAfterMs: 30_000 }
  const isFull = (): boolean => internals.roster.size() >= internals.policy.maxSessions
  return {
    tokenKey: decide.tokenKey,
    enrol: async (greeting) => (isFull() ? busy : decide.enrol(greeting)),
    resume: async (greeting) => (isFull() ? busy : decide.resume(greeting)),
  }
}
