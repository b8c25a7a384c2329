import { createSocket } from 'node:dgram'
import { once } from 'node:events'

const GROUP = '224.0.0.251'
const PORT = 5353
const RESEND_MS = 250

/** A DNS message with one question: the PTR record of an IPv4 address. */
const reverseQueryOf = (address: string): Buffer => {
  const header = [0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0]
  const labels = [...address.split('.').toReversed(), 'in-addr', 'arpa', '']
  const typeAndClass = [0, 12, 0, 1]
  return Buffer.from([
    ...header,
    ...labels.flatMap((label) => [label.length, ...Buffer.from(label)]),
    ...typeAndClass,
  ])
}

/**
 * Asks by mDNS for the name of one of this host's IPv4 addresses. The kernel loops multicast back through the
 * interface's firewall rules, so the query fares as a neighbour's would.
 */
export const isAnsweredByMdns = async (address: string, timeoutMs: number): Promise<boolean> => {
  const socket = createSocket('udp4').bind(0, address)
  const ask = (): void => socket.send(reverseQueryOf(address), PORT, GROUP)
  const timer = setInterval(ask, RESEND_MS)
  try {
    ask()
    await once(socket, 'message', { signal: AbortSignal.timeout(timeoutMs) })
    return true
  } catch {
    return false
  } finally {
    clearInterval(timer)
    socket.close()
  }
}
