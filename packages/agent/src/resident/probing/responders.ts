import { once } from 'node:events'
import { createServer } from 'node:net'
import { ECHO_LAYOUT, udpSocketFor } from './udp-echo.ts'

/** An address to listen on. Port 0 means any free port. */
export type ListenEndpoint = { readonly proto: 'tcp' | 'udp'; readonly ip: string; readonly port: number }

/** Short-lived sockets that respond to probes. Concurrent probes share them. */
export type ProbeResponders = {
  /** Responds to datagrams with this key for the next `forMs`. All sockets close when the last key expires. */
  readonly admit: (key: string, forMs: number) => void
  /** Starts listening on an endpoint. Returns the port, or null if it is already in use. */
  readonly open: (endpoint: ListenEndpoint) => Promise<number | null>
  /** Returns the endpoint's port if it is open and this probe key is still admitted, otherwise null. */
  readonly portFor: (key: string, endpoint: ListenEndpoint) => Promise<number | null>
  readonly close: () => void
}

type OpenSocket = { readonly port: Promise<number | null>; readonly close: () => void }

const portOf = (socket: NodeJS.EventEmitter & { address: () => unknown }): OpenSocket['port'] =>
  once(socket, 'listening').then(
    () => (socket.address() as { readonly port: number }).port,
    () => null,
  )

const openTcp = ({ ip, port }: ListenEndpoint): OpenSocket => {
  const server = createServer((socket) => socket.destroy()).on('error', () => undefined)
  return { port: portOf(server.listen({ host: ip, port })), close: () => void server.close() }
}

const openUdp = ({ ip, port }: ListenEndpoint, isKey: (key: string) => boolean): OpenSocket => {
  const socket = udpSocketFor(ip).on('error', () => undefined)
  socket.on('message', (data, from) => {
    if (data.length >= ECHO_LAYOUT.head && isKey(data.toString('latin1', 0, ECHO_LAYOUT.key)))
      socket.send(data.subarray(0, ECHO_LAYOUT.head), from.port, from.address)
  })
  return { port: portOf(socket.bind({ address: ip, port })), close: () => void socket.close() }
}

const nameOf = ({ proto, ip, port }: ListenEndpoint): string => `${proto} ${ip} ${String(port)}`

export const createProbeResponders = (): ProbeResponders => {
  const keys = new Map<string, NodeJS.Timeout>()
  const sockets = new Map<string, OpenSocket>()
  const has = (key: string): boolean => keys.has(key)
  const close = (): void => {
    for (const timer of keys.values()) clearTimeout(timer)
    for (const socket of sockets.values()) socket.close()
    keys.clear()
    sockets.clear()
  }
  const forget = (key: string): void => {
    clearTimeout(keys.get(key))
    keys.delete(key)
    if (keys.size === 0) close()
  }
  return {
    close,
    admit: (key, forMs) => {
      clearTimeout(keys.get(key))
      if (forMs === 0) forget(key)
      else keys.set(key, setTimeout(forget, forMs, key).unref())
    },
    open: async (endpoint) => {
      if (keys.size === 0) return null
      const socket =
        sockets.get(nameOf(endpoint)) ??
        (endpoint.proto === 'tcp' ? openTcp(endpoint) : openUdp(endpoint, has))
      sockets.set(nameOf(endpoint), socket)
      return socket.port
    },
    portFor: async (key, endpoint) =>
      has(key) ? ((await sockets.get(nameOf(endpoint))?.port) ?? null) : null,
  }
}
