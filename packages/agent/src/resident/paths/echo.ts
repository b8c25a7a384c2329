import { createSocket, type Socket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import type { Dialled } from '@drover/protocol/node'

/** A datagram begins with the key of its probe and a number, and these alone come back: never more than came. */
export const ECHO = { key: 36, head: 38 } as const

/** A UDP socket for an address of either family. */
export const udpSocketFor = (ip: string): Socket => createSocket(isIPv6(ip) ? 'udp6' : 'udp4')

/** What IP and UDP put before the content of a datagram, in bytes. */
const headersOf = (ip: string): number => (isIPv6(ip) ? 48 : 28)

type Outcome = Dialled['outcome']

/** A way to one responder. */
export type Echo = {
  /** Sends one IP packet of so many bytes; the kernel forbids to split it on the way. */
  readonly ask: (bytes: number, withinMs: number) => Promise<Outcome>
  readonly close: () => void
}

/** From which address to which port, and with which key. */
export type EchoWay = {
  readonly key: string
  readonly from: string
  readonly ip: string
  readonly port: number
}

/** A router's word that a packet is too large says nothing of the others that are under way. */
const outcomeOf = ({ code }: NodeJS.ErrnoException): Outcome | null => {
  if (code === 'EMSGSIZE') return null
  return code === 'ECONNREFUSED' ? 'refused' : 'unreachable'
}

/** Opens a way. Its socket is connected, so that the kernel hands on what ICMP says of the far port. */
export const openEcho = ({ key, from, ip, port }: EchoWay): Echo => {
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
    if (data.length === ECHO.head) waiting.get(data.readUInt16BE(ECHO.key))?.('open')
  })
  socket.bind({ address: from }, () =>
    socket.connect(port, ip, (error?: Error) => connected.resolve(error === undefined)),
  )
  const ask: Echo['ask'] = async (bytes, withinMs) => {
    if (!(await connected.promise)) return 'unreachable'
    const number = (count += 1)
    const data = Buffer.alloc(Math.max(ECHO.head, bytes - headersOf(ip)))
    data.write(key)
    data.writeUInt16BE(number, ECHO.key)
    const ended = Promise.withResolvers<Outcome>()
    // On a busy host the timer may be due while the answer lies unread: that is read first.
    const timer = setTimeout(() => setImmediate(ended.resolve, 'timeout'), withinMs)
    waiting.set(number, ended.resolve)
    socket.send(data, fail)
    return ended.promise.finally(() => {
      clearTimeout(timer)
      waiting.delete(number)
    })
  }
  return { ask, close: () => void socket.close() }
}
