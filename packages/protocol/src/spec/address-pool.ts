import { parseAddress, parseCidr } from '../net/cidr.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'

/** An inclusive range of IP addresses, as numbers. */
export type AddressPool = { readonly family: 4 | 6; readonly first: bigint; readonly last: bigint }

/** Parses `10.0.0.100-10.0.0.150` or `10.0.0.128/25`. Returns null for anything else. */
export const parseAddressPool = (text: string): AddressPool | null => {
  const cidr = parseCidr(text)
  if (cidr !== null) {
    const size = 1n << BigInt((cidr.family === 4 ? 32 : 128) - cidr.prefix)
    return { family: cidr.family, first: cidr.base, last: cidr.base + size - 1n }
  }
  const [first, last] = text.split('-').map(parseAddress)
  if (first === undefined || first === null || last === undefined || last === null) return null
  return first.family === last.family && first.value <= last.value
    ? { family: first.family, first: first.value, last: last.value }
    : null
}

export const isInPool = ({ family, first, last }: AddressPool, ip: string): boolean => {
  const address = parseAddress(ip)
  return address !== null && address.family === family && first <= address.value && address.value <= last
}

export const poolsOverlap = (a: AddressPool, b: AddressPool): boolean =>
  a.family === b.family && a.first <= b.last && b.first <= a.last

/** Extra addresses that hosts answer ARP for. `what` is the spec field and `text` is its value. */
export type AnnouncedAddresses = {
  readonly what: 'vip' | 'pool'
  readonly text: string
  readonly pool: AddressPool
}

/** Returns a spec's virtual IP and load balancer pools. */
export const announcedAddressesOf = ({
  vip,
  addons = [],
}: Pick<ClusterSpec, 'vip' | 'addons'>): readonly AnnouncedAddresses[] =>
  [
    ...(vip === undefined ? [] : [['vip', vip.address, `${vip.address}/32`] as const]),
    ...addons.flatMap(({ pool = [] }) => pool.map((text) => ['pool', text, text] as const)),
  ].flatMap(([what, text, range]) => {
    const pool = parseAddressPool(range)
    return pool === null ? [] : [{ what, text, pool }]
  })
