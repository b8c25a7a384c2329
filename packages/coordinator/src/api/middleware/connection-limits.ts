import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Server } from 'node:tls'
import { rateLimitKeyOfIp } from '../../fleet/hub/address-key.ts'

/**
 * The maximum number of open connections, per address and in total. The WebSockets of Drover agents don't
 * count.
 */
export type ConnectionLimits = { readonly perAddress: number; readonly all: number }

/** Identifies a connection both before and after the TLS handshake. */
const connectionKey = ({ remoteAddress, remotePort }: Socket): string =>
  `${remoteAddress ?? ''} ${String(remotePort)}`

/**
 * Closes excess connections before the TLS handshake, so that one address can't use up the total limit. A
 * connection stops counting here once it is upgraded to a Drover agent's WebSocket, because the WebSocket hub
 * counts those.
 */
export const limitConnections = (server: Server, limits: ConnectionLimits): void => {
  const open = new Map<string, string>()
  const counts = new Map<string, number>()
  const release = (name: string): void => {
    const key = open.get(name)
    if (key === undefined) return
    open.delete(name)
    const left = (counts.get(key) ?? 1) - 1
    if (left === 0) counts.delete(key)
    else counts.set(key, left)
  }
  server.prependListener('connection', (socket: Socket) => {
    const key = rateLimitKeyOfIp(socket.remoteAddress)
    const count = counts.get(key) ?? 0
    if (count >= limits.perAddress || open.size >= limits.all) return void socket.destroy()
    const name = connectionKey(socket)
    open.set(name, key)
    counts.set(key, count + 1)
    socket.once('close', () => release(name))
  })
  server.prependListener('upgrade', ({ socket }: IncomingMessage) => release(connectionKey(socket)))
}
