import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { forwardMessages, keepAlive, RELAY_SOCKET_OPTIONS, type RelaySocket } from '@drover/protocol/relay'
import { WebSocketServer } from 'ws'

/** The owner of a stream. `mayStayOpen` is called every second, and when either end attaches. */
export type StreamOwner = {
  /** The ID of the API token. */
  readonly token: string
  readonly host: string
  readonly mayStayOpen: () => boolean
}

/** A stream that waits for its two ends. Each presents its own ticket, once. */
export type NewStream = {
  readonly hostTicket: string
  readonly clientTicket: string
  readonly close: () => void
}

/**
 * Joins pairs of WebSockets into streams. The relay doesn't read their data, and doesn't decide who may open
 * a stream.
 */
export type Relay = {
  readonly create: (owner: StreamOwner) => NewStream
  readonly streams: () => readonly StreamOwner[]
  readonly handleUpgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void
  readonly stop: () => void
}

type Stream = StreamOwner & {
  readonly tickets: readonly string[]
  readonly attachBy: number
  readonly ends: RelaySocket[]
}

const ATTACH_TIMEOUT_MS = 30_000
const CHECK_INTERVAL_MS = 1_000
const REFUSAL = 'HTTP/1.1 401 Unauthorized\r\nConnection: close\r\nContent-Length: 0\r\n\r\n'

const newTicket = (): string => randomBytes(32).toString('base64url')

/** `now` is a clock in ms that never jumps. Tickets are only in memory, so none outlives the process. */
export const createRelay = (now: () => number): Relay => {
  const server = new WebSocketServer({ ...RELAY_SOCKET_OPTIONS, noServer: true, clientTracking: false })
  const streams = new Set<Stream>()
  const unusedTickets = new Map<string, Stream>()
  let checks: NodeJS.Timeout | undefined
  const close = (stream: Stream): void => {
    streams.delete(stream)
    for (const ticket of stream.tickets) unusedTickets.delete(ticket)
    for (const ws of stream.ends) ws.terminate()
    if (streams.size === 0) clearInterval(checks)
  }
  const isValid = ({ ends, attachBy, mayStayOpen }: Stream): boolean =>
    (ends.length === 2 || now() < attachBy) && mayStayOpen()
  const closeInvalid = (): void => {
    for (const stream of streams) if (!isValid(stream)) close(stream)
  }
  const attach = (stream: Stream, ws: RelaySocket): void => {
    const [other] = stream.ends
    stream.ends.push(ws)
    ws.once('close', () => {
      if (stream.ends.every(({ readyState }) => readyState === ws.CLOSED)) close(stream)
    })
    if (other === undefined) return ws.pause()
    forwardMessages(ws, other)
    forwardMessages(other, ws)
  }
  return {
    create: (owner) => {
      const hostTicket = newTicket()
      const clientTicket = newTicket()
      const tickets = [hostTicket, clientTicket]
      const stream: Stream = { ...owner, tickets, attachBy: now() + ATTACH_TIMEOUT_MS, ends: [] }
      if (streams.size === 0) checks = setInterval(closeInvalid, CHECK_INTERVAL_MS).unref()
      streams.add(stream)
      for (const ticket of tickets) unusedTickets.set(ticket, stream)
      return { hostTicket, clientTicket, close: () => close(stream) }
    },
    streams: () => [...streams],
    handleUpgrade: (request, socket, head) => {
      const ticket = (request.headers.authorization ?? '').replace(/^Bearer /, '')
      const stream = unusedTickets.get(ticket)
      unusedTickets.delete(ticket)
      if (stream === undefined || !isValid(stream))
        return void socket.on('error', () => undefined).end(REFUSAL, () => socket.destroy())
      server.handleUpgrade(request, socket, head, (ws) => {
        keepAlive(ws, request.socket)
        attach(stream, ws)
      })
    },
    stop: () => {
      for (const stream of streams) close(stream)
    },
  }
}
