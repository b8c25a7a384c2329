// The WebSockets of the relay. A binary message carries bytes, and a text message ends one direction, because
// WebSocket has no half-close.
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Readable, Writable } from 'node:stream'
import { WebSocket } from 'ws'
import { RELAY_WEBSOCKET_PATH } from '../wire/relay.ts'

export type RelaySocket = WebSocket

const END_OF_INPUT = 'end'
const NORMAL_CLOSURE = 1000
/** Node reads at most 64 KiB at a time. */
const MAX_MESSAGE_BYTES = 65_536
/** A source is paused while at least this many bytes are queued for sending. */
const MAX_QUEUED_BYTES = 131_072

/** A close frame waits behind the data that a slow reader hasn't taken yet, hence the long timeout. */
export const RELAY_SOCKET_OPTIONS = {
  maxPayload: MAX_MESSAGE_BYTES,
  perMessageDeflate: false,
  autoPong: false,
  closeTimeout: 3_600_000,
} as const

/** Pings must be frequent enough for NAT gateways, which drop an idle connection after a minute or more. */
export const PING_INTERVAL_MS = 20_000
const MAX_MISSED_PINGS = 3

/**
 * Pings the peer, and drops the connection if nothing arrives for a minute. Each side sends its own pings
 * instead of replying with pongs, because a side that has paused reading can't see a ping.
 */
export const keepAlive = (ws: RelaySocket, connection: Socket): void => {
  let lastRead = connection.bytesRead
  let missed = 0
  const timer = setInterval(() => {
    missed = ws.isPaused || connection.bytesRead > lastRead ? 0 : missed + 1
    lastRead = connection.bytesRead
    if (missed >= MAX_MISSED_PINGS) ws.terminate()
    else if (ws.readyState === ws.OPEN && ws.bufferedAmount === 0) ws.ping()
  }, PING_INTERVAL_MS).unref()
  ws.on('error', () => undefined).once('close', () => clearInterval(timer))
}

type Source = { readonly pause: () => unknown; readonly resume: () => unknown }

/** Returns a function that sends a message, and pauses its source while too much is queued. */
const createSender = (ws: RelaySocket, source: Source): ((data: Buffer, isBinary: boolean) => void) => {
  const resumeIfDrained = (): void => {
    if (ws.bufferedAmount < MAX_QUEUED_BYTES) source.resume()
  }
  return (data, binary) => {
    if (ws.readyState !== ws.OPEN) return
    ws.send(data, { binary }, resumeIfDrained)
    if (ws.bufferedAmount >= MAX_QUEUED_BYTES) source.pause()
  }
}

/**
 * Closes a WebSocket after its queued data is sent. Reading is resumed, because otherwise the peer's close
 * frame would never be received.
 */
const closeGracefully = (ws: RelaySocket): void => {
  ws.close(NORMAL_CLOSURE)
  ws.resume()
}

/** Passes one WebSocket's messages, and its closure, on to another. */
export const forwardMessages = (from: RelaySocket, to: RelaySocket): void => {
  const send = createSender(to, from)
  from.on('message', (data: Buffer, isBinary) => send(data, isBinary))
  from.once('close', (code) => (code === NORMAL_CLOSURE ? closeGracefully(to) : to.terminate()))
  from.resume()
}

/** The local side of a stream: either one socket as both input and output, or standard input and output. */
type LocalEnd = { readonly input: Readable; readonly output: Writable }

/**
 * Copies bytes both ways until both directions have ended, or either side is gone. Resolves with false if the
 * stream was cut. What has arrived by then is still written.
 */
export const bridge = (ws: RelaySocket, { input, output }: LocalEnd): Promise<boolean> =>
  new Promise((resolve) => {
    const send = createSender(ws, input)
    const closeIfBothEnded = (): void => {
      if (input.readableEnded && output.writableEnded) closeGracefully(ws)
    }
    const endInput = (): void => {
      send(Buffer.from(END_OF_INPUT), false)
      closeIfBothEnded()
    }
    ws.on('message', (data: Buffer, isBinary) => {
      if (!output.writable) return
      if (isBinary) {
        if (!output.write(data)) ws.pause()
        return
      }
      output.end()
      closeIfBothEnded()
    })
    ws.once('close', (code) => {
      output.end(() => input.destroy())
      resolve(code === NORMAL_CLOSURE)
    })
    input.on('data', (data: Buffer) => {
      for (let at = 0; at < data.length; at += MAX_MESSAGE_BYTES)
        send(data.subarray(at, at + MAX_MESSAGE_BYTES), true)
    })
    output.on('drain', () => ws.resume()).once('finish', () => ws.resume())
    for (const stream of new Set([input, output])) stream.on('error', () => closeGracefully(ws))
    input.once('end', endInput).once('close', () => input.readableEnded || closeGracefully(ws))
    if (input.readableEnded) endInput()
    else if (input.destroyed) closeGracefully(ws)
    ws.resume()
  })

type RelayAddress = { readonly url: string; readonly ticket: string }

/**
 * `ws` is null if the coordinator has refused the ticket. Otherwise the WebSocket is open, and stays paused
 * until it is bridged.
 */
type RelayUpgrade = { readonly response: IncomingMessage; readonly ws: RelaySocket | null }

/** Presents a ticket on a TLS connection whose pin has been verified. */
export const attachToRelay = (connection: Socket, { url, ticket }: RelayAddress): Promise<RelayUpgrade> =>
  new Promise((resolve, reject) => {
    const ws = new WebSocket(new URL(RELAY_WEBSOCKET_PATH, url), {
      ...RELAY_SOCKET_OPTIONS,
      createConnection: () => connection,
      headers: { authorization: `Bearer ${ticket}` },
      handshakeTimeout: 10_000,
      // Masking protects proxies that read the traffic. Inside pinned TLS it would only cost CPU time.
      generateMask: (mask) => void mask.fill(0),
    })
    ws.on('error', reject)
    ws.once('unexpected-response', (_request, response) => resolve({ response, ws: null }))
    ws.once('upgrade', (response) =>
      ws.once('open', () => {
        ws.pause()
        keepAlive(ws, connection)
        resolve({ response, ws })
      }),
    )
  })
