import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'
import { SUBPROTOCOL, WIRE_LIMITS, type CloseCode, type HelloBody } from '@drover/protocol/wire'
import type { AdmissionPolicy, AdmissionDecision } from '@drover/protocol/node'
import { WebSocketServer, type WebSocket } from 'ws'
import { rateLimitKeyOfIp } from './address-key.ts'
import { createHandshakeLimiter, type HandshakeLimiter } from './admission.ts'
import { serveConnection, type ConnectionContext } from './connection.ts'
import { DEFAULT_HUB_LIMITS, type HubLimits } from './policy.ts'
import { createSessionRegistry, type SessionRegistry } from './session-registry.ts'
import { createBatcher, type Batcher } from './batcher.ts'
import { limitUnauthenticatedBytes } from './limit-unauthenticated-bytes.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { offeredLimits } from './offered-limits.ts'
import type { HubHandler, HubMessageSchemas, HubOptions, HubSession } from './types.ts'
import { validateUpgrade, upgradeRefusalResponse, type UpgradeRefusal } from './upgrade.ts'

/** Manages the WebSocket sessions with hosts: at most one per host, and only for authenticated hosts. */
export type Hub = {
  /** Handles the upgrade requests of an HTTPS server. */
  attach: (server: Server) => void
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
    attach: (server) => {
      server.on('upgrade', handleUpgrade)
    },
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
    offer: (hello?: HelloBody) => ({
      ...options.handshake.offer(hello),
      limits: offeredLimits(policy, roster.size()),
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
