// Finds a coordinator that has a new address on this machine's own network. It connects to the coordinator's
// usual port, which firewalls already allow, and tells it from other machines by its key alone.
import { existsSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { cidrContains, parseCidr } from '../../net/cidr.ts'
import { isNetworkCardName } from '../../net/interfaces.ts'
import { formatIpAddress } from '../../net/merge-cidrs.ts'
import { isPrivateAddress } from '../../net/ranges.ts'
import { endpointOf } from './connect-tcp.ts'
import { openPinnedSocket } from './pinned-socket.ts'

/** The first private IPv4 address of each interface, with its prefix length. */
export type LanAddresses = Readonly<Record<string, string>>

/** On a network larger than a /22, only the /22 that contains this machine's address is searched. */
const WIDEST_PREFIX = 22
/**
 * Concurrency is limited because probing an unused address takes an entry in the kernel's neighbour table,
 * which holds 1,024 entries.
 */
const PARALLEL_PROBES = 64
const PROBE_TIMEOUT_MS = 2_000

/**
 * Reads this machine's LAN addresses. A /32 is skipped, because it is a virtual IP or a VPN address and has
 * no neighbours.
 */
export const readLanAddresses = (): LanAddresses =>
  Object.fromEntries(
    Object.entries(networkInterfaces()).flatMap(([iface, addresses = []]) => {
      const first = addresses.find(
        ({ family, address, cidr }) =>
          family === 'IPv4' && isPrivateAddress(address) && cidr?.endsWith('/32') === false,
      )
      return typeof first?.cidr === 'string' ? [[iface, first.cidr]] : []
    }),
  )

/**
 * Returns the interface whose subnet contains a URL's IP address. Returns undefined for a host name, or for
 * an address outside the local subnets.
 */
export const lanInterfaceOf = (url: string, addresses: LanAddresses): string | undefined =>
  Object.keys(addresses).find((iface) => {
    const subnet = parseCidr(addresses[iface] ?? '')
    return subnet !== null && cidrContains(subnet, URL.parse(url)?.hostname ?? '')
  })

/**
 * Returns the address of an interface. If it was a network card whose name is gone, returns the addresses of
 * all cards, because one of them may be that card under a new name.
 */
export const lanAddressesFor = (iface: string, addresses: LanAddresses): LanAddresses => {
  const isGone =
    addresses[iface] === undefined && isNetworkCardName(iface) && !existsSync(`/sys/class/net/${iface}`)
  return Object.fromEntries(
    Object.entries(addresses).filter(([name]) => (isGone ? isNetworkCardName(name) : name === iface)),
  )
}

/**
 * Lists a subnet's addresses, starting with those nearest to this machine's address, because a DHCP server's
 * pool is contiguous.
 */
export const listNeighbours = (ownCidr: string): readonly string[] => {
  const own = parseCidr(ownCidr)
  if (own === null) return []
  const size = 2 ** (32 - Math.max(own.prefix, WIDEST_PREFIX))
  const address = Number(own.address)
  const first = address - (address % size) + 1
  return Array.from({ length: Math.max(0, size - 2) }, (_, index) => first + index)
    .toSorted((a, b) => Math.abs(a - address) - Math.abs(b - address))
    .map((value) => formatIpAddress(4, BigInt(value)))
}

type LanSearch = {
  /** This machine's address on the network to search, with its prefix length. */
  readonly ownCidr: string
  /** The coordinator's last known URL, which gives the port. */
  readonly url: string
  readonly pin: string
  readonly signal: AbortSignal
  readonly parallel?: number
  /** True for a URL to pass over. A replaced coordinator has the same key as the active one. */
  readonly isSkipped?: (url: string) => boolean
}

/** Resolves with the URL at which the pinned key answers, or null. Other machines get only a TLS handshake. */
export const searchLan = async (search: LanSearch): Promise<string | null> => {
  const { ownCidr, url, pin, signal, isSkipped, parallel = PARALLEL_PROBES } = search
  const { port } = endpointOf(new URL(url))
  const queue = listNeighbours(ownCidr)
    .map((ip) => `https://${ip}:${String(port)}`)
    .filter((one) => isSkipped?.(one) !== true)
  const done = new AbortController()
  let found: string | null = null
  const work = async (): Promise<void> => {
    const stop = AbortSignal.any([signal, done.signal])
    for (let next = queue.shift(); next !== undefined && !stop.aborted; next = queue.shift()) {
      const probe = { url: new URL(next), pin, timeoutMs: PROBE_TIMEOUT_MS, signal: stop, proxies: null }
      const result = await openPinnedSocket(probe)
      if (!result.ok) continue
      result.socket.destroy()
      found ??= next
      done.abort()
    }
  }
  await Promise.all(Array.from({ length: parallel }, work))
  return found
}
