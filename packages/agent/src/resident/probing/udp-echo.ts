import { createSocket, type Socket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import type { DialResult } from '@drover/protocol/node'

/**
 * Sizes in bytes of a datagram's probe key and of its header (the key plus a sequence number). Only the
 * header is echoed, so a reply is never larger than its request.
 */
export const ECHO_LAYOUT = { key: 36, head: 38 } as const

/** Creates an IPv4 or IPv6 UDP socket to match the address. */
export const udpSocketFor = (ip: string): Socket => createSocket(isIPv6(ip) ? 'udp6' : 'udp4')

/** The combined size of the IP and UDP headers. */
const headerBytesOf = (ip: string): number => (isIPv6(ip) ? 48 : 28)

type Outcome = DialResult['outcome']

/** A UDP client for one echo responder. */
export type EchoClient = {
  /** Sends one IP packet of the given size, with fragmentation along the path forbidden. */
  readonly ping: (bytes: number, withinMs: number) => Promise<Outcome>
  readonly close: () => void
}

/** The source address, destination and probe key of an echo client. */
export type EchoTarget = {
  readonly key: string
  readonly from: string
  readonly ip: string
  readonly port: number
}

/**
 * Maps a socket error to the outcome of all pending pings. Returns null for "packet too large", which says
 * nothing about the other packets in flight.
 */
const outcomeOf = ({ code }: NodeJS.ErrnoException): Outcome | null => {
  if (code === 'EMSGSIZE') return null
  return code === 'ECONNREFUSED' ? 'refused' : 'unreachable'
}

/** Opens an echo client. The socket is connected so that the kernel delivers ICMP errors for the remote port. */
export const openEchoClient = ({ key, from, ip, port }: EchoTarget): EchoClient => {
  const socket = udpSocketFor(ip)
  const waiting = new Map<number, (outcome: Outcome) => void>()
  const connected = Promise.withResolvers<boolean>()
  let count = 0
  const fail = (error: Error | null): void => {
    const outcome = error === null ? null : outcomeOf(error)
    if (outcome !== null) for (const end of waiting.values()) end(outcome)
  }
  socket.on('error', fail).once('error', () => connected.resolve(false))
  socket.on('message', (data) => {
    if (data.length === ECHO_LAYOUT.head) waiting.get(data.readUInt16BE(ECHO_LAYOUT.key))?.('open')
  })
  socket.bind({ address: from }, () =>
    socket.connect(port, ip, (error?: Error) => connected.resolve(error === undefined)),
  )
  const ping: EchoClient['ping'] = async (bytes, withinMs) => {
    if (!(await connected.promise)) return 'unreachable'
    const number = (count += 1)
    const data = Buffer.alloc(Math.max(ECHO_LAYOUT.head, bytes - headerBytesOf(ip)))
    data.write(key)
    data.writeUInt16BE(number, ECHO_LAYOUT.key)
    const ended = Promise.withResolvers<Outcome>()
    // On a busy host the timer may fire while the reply is still unread, so pending I/O runs first.
    const timer = setTimeout(() => setImmediate(ended.resolve, 'timeout'), withinMs)
    waiting.set(number, ended.resolve)
    socket.send(data, fail)
    return ended.promise.finally(() => {
      clearTimeout(timer)
      waiting.delete(number)
    })
  }
  return { ping, close: () => void socket.close() }
}
