import { randomBytes } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { errorMessageOf } from '@drover/protocol'
import {
  type AcceptMessage,
  AGENT_WEBSOCKET_PATH,
  type HelloFacts,
  SUBPROTOCOL,
  WIRE_LIMITS,
} from '@drover/protocol/wire'
import {
  type ClientHandshake,
  type ClientHandshakeStep,
  createClientHandshake,
  type HandshakeCredentials,
} from '@drover/protocol/node'
import { type RawData, WebSocket } from 'ws'
import type { DisconnectCause, LinkCoordinator, LinkKeys, LinkTimeouts } from './types.ts'
import { upgradeToWebSocket } from './websocket-upgrade.ts'

/**
 * Internals of the `ws` WebSocket that its types omit: the client/server flag and the method that attaches an
 * existing connection.
 */
type WebSocketInternals = WebSocket & {
  _isServer: boolean
  setSocket: (socket: TLSSocket, head: Buffer, options: object) => void
}

const UnconnectedWebSocket = WebSocket as unknown as new (
  address: null,
  protocols: undefined,
  options: object,
) => WebSocketInternals

/**
 * Wraps an already upgraded connection in a client WebSocket. `head` holds the bytes received after the HTTP
 * response. `ws` has no API for this and would act as a server, so its private `_isServer` flag is cleared.
 * If `ws` ever ignored that flag, the coordinator would reject the first frame as unmasked.
 */
const createClientSocket = (tls: TLSSocket, head: Buffer): WebSocket => {
  const socket = new UnconnectedWebSocket(null, undefined, {
    autoPong: true,
    maxPendingAutoPongs: 60,
    closeTimeout: 5_000,
  })
  socket._isServer = false
  socket.setSocket(tls, head, {
    allowSynchronousEvents: true,
    maxPayload: WIRE_LIMITS.message,
    maxFragments: WIRE_LIMITS.fragments,
    maxBufferedChunks: WIRE_LIMITS.bufferedChunks,
    skipUTF8Validation: false,
  })
  tls.resume()
  return socket
}

/**
 * A connection with a verified ACCEPT, or the cause of the failure. A refusal includes the delay before the
 * next attempt.
 */
export type HandshakeResult =
  | { ok: true; socket: WebSocket; accept: AcceptMessage; sessionId: Uint8Array; acceptedAt: number }
  | { ok: false; cause: DisconnectCause; retryAfterMs: number }

/** Input of the handshake. The certificate of `tls` has already been checked against the pin. */
export type HandshakeInput = {
  tls: TLSSocket
  url: URL
  coordinator: LinkCoordinator
  keys: LinkKeys
  entry: HandshakeCredentials
  facts: HelloFacts
  times: LinkTimeouts
  signal: AbortSignal
}

/** Upgrades a pinned connection to `drover1` and goes through CHALLENGE, HELLO and ACCEPT. */
export const performHandshake = async (input: HandshakeInput): Promise<HandshakeResult> => {
  const upgraded = await upgradeWithTimeout(input)
  if (!upgraded.ok) return { ...upgraded, retryAfterMs: 0 }
  const socket = createClientSocket(input.tls, upgraded.head)
  const handshake = createClientHandshake({
    node: input.keys.node,
    sealPub: input.keys.sealPub,
    coordinator: input.coordinator.key,
    entry: input.entry,
    facts: input.facts,
    tlsPin: input.coordinator.pin,
    nonceA: new Uint8Array(randomBytes(32)),
    wallTime: Date.now(),
  })
  return new Promise<HandshakeResult>((resolve) => {
    runExchange({ socket, handshake, times: input.times, signal: input.signal }, resolve)
  })
}

type UpgradeResult = { ok: true; head: Buffer } | { ok: false; cause: DisconnectCause }

const TIMEOUT_CAUSE: DisconnectCause = { code: 'timeout', detail: "the coordinator isn't responding" }

const upgradeWithTimeout = async ({ tls, url, times, signal }: HandshakeInput): Promise<UpgradeResult> => {
  const time: { isOver: boolean } = { isOver: false }
  const giveUp = (): void => void tls.destroy()
  const timer = setTimeout(() => {
    time.isOver = true
    giveUp()
  }, times.connect)
  signal.addEventListener('abort', giveUp, { once: true })
  if (signal.aborted) giveUp()
  try {
    return {
      ok: true,
      head: await upgradeToWebSocket(tls, {
        host: url.host,
        path: AGENT_WEBSOCKET_PATH,
        protocol: SUBPROTOCOL,
      }),
    }
  } catch (error) {
    giveUp()
    return {
      ok: false,
      cause: time.isOver ? TIMEOUT_CAUSE : { code: 'ended', close: 1006, detail: errorMessageOf(error) },
    }
  } finally {
    clearTimeout(timer)
    signal.removeEventListener('abort', giveUp)
  }
}

type HandshakeExchange = {
  socket: WebSocket
  handshake: ClientHandshake
  times: LinkTimeouts
  signal: AbortSignal
}

const runExchange = (exchange: HandshakeExchange, resolve: (result: HandshakeResult) => void): void => {
  const { socket, handshake, times, signal } = exchange
  const end = (result: HandshakeResult): void => {
    clearTimeout(timer)
    socket.off('message', received)
    socket.off('close', closed)
    signal.removeEventListener('abort', onTimeout)
    if (!result.ok && socket.readyState !== WebSocket.CLOSED) socket.close()
    resolve(result)
  }
  const fail = (cause: DisconnectCause, retryAfterMs = 0): void => end({ ok: false, cause, retryAfterMs })
  const onTimeout = (): void => {
    socket.terminate()
    fail(TIMEOUT_CAUSE)
  }
  let timer = setTimeout(onTimeout, times.challenge)
  const closed = (close: number): void =>
    fail({ code: 'ended', close, detail: 'closed during the handshake' })
  const received = (data: RawData, isBinary: boolean): void => {
    const step: ClientHandshakeStep = isBinary
      ? handshake.receive(rawDataToBytes(data))
      : { do: 'fail', close: 4400, fault: 'malformed', reason: 'text message' }
    if (step.do === 'send') {
      clearTimeout(timer)
      timer = setTimeout(onTimeout, times.accept)
      socket.send(step.bytes, { binary: true })
    } else if (step.do === 'open') {
      end({ ok: true, socket, accept: step.accept, sessionId: step.sessionId, acceptedAt: performance.now() })
    } else if (step.do === 'refused')
      fail({ code: 'refused', refuse: step.refuse.code }, step.refuse.retryAfterMs)
    else {
      socket.close(step.close)
      fail({ code: step.fault, detail: step.reason })
    }
  }
  signal.addEventListener('abort', onTimeout, { once: true })
  socket.on('error', () => undefined)
  socket.on('message', received)
  socket.once('close', closed)
}

/** Converts any form of `ws` binary message to bytes. */
export const rawDataToBytes = (data: RawData): Uint8Array => {
  if (Array.isArray(data)) return new Uint8Array(Buffer.concat(data))
  return new Uint8Array(data)
}
