import { ipVersion, parseIp } from 'ip-bigint'

/** A parsed CIDR: the IP family, the first address as a number, and the prefix length. */
export type Cidr = {
  readonly family: 4 | 6
  readonly base: bigint
  readonly prefix: number
  readonly address: bigint
}

export const ADDRESS_BITS = { 4: 32, 6: 128 } as const

/**
 * Parses an IP address into its family and numeric value. Returns null if it is invalid, which includes
 * octets with leading zeros and a zone such as `%eth0`.
 */
export const parseAddress = (text: string): { readonly family: 4 | 6; readonly value: bigint } | null => {
  const family = text.includes('%') ? 0 : ipVersion(text)
  return family === 0 ? null : { family, value: parseIp(text, { validate: false }).number }
}

/** Parses a CIDR, or returns null if it is invalid. Host bits are kept in `address`. */
export const parseCidr = (text: string): Cidr | null => {
  const [ip = '', bits = '', ...more] = text.split('/')
  const address = parseAddress(ip)
  if (address === null || more.length > 0 || !/^(?:0|[1-9]\d{0,2})$/.test(bits)) return null
  const prefix = Number(bits)
  const width = ADDRESS_BITS[address.family]
  if (prefix > width) return null
  const hostBits = BigInt(width - prefix)
  return {
    family: address.family,
    base: (address.value >> hostBits) << hostBits,
    prefix,
    address: address.value,
  }
}

export const cidrContains = (cidr: Cidr, ip: string): boolean => {
  const address = parseAddress(ip)
  if (address === null || address.family !== cidr.family) return false
  const hostBits = BigInt(ADDRESS_BITS[cidr.family] - cidr.prefix)
  return address.value >> hostBits === cidr.base >> hostBits
}

export const cidrsOverlap = (a: Cidr, b: Cidr): boolean => {
  if (a.family !== b.family) return false
  const hostBits = BigInt(ADDRESS_BITS[a.family] - Math.min(a.prefix, b.prefix))
  return a.base >> hostBits === b.base >> hostBits
}

/** Returns true if two CIDR strings overlap, and false if either is invalid. */
export const cidrStringsOverlap = (a: string, b: string): boolean => {
  const left = parseCidr(a)
  const right = parseCidr(b)
  return left !== null && right !== null && cidrsOverlap(left, right)
}

/**
 * True if an address is in one of these networks. Invalid ones are ignored. Those of the other family aren't
 * parsed, because the first IPv6 address compiles a large pattern.
 */
export const isInAny = (networks: readonly string[], ip: string): boolean =>
  networks
    .filter((network) => familyOf(network) === familyOf(ip))
    .map(parseCidr)
    .some((cidr) => cidr !== null && cidrContains(cidr, ip))

/** Splits a value that k3s writes with commas, such as the two ranges of a dual-stack cluster. */
export const splitCommaList = (text: string): string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')

/** The IP family of an address or CIDR. */
export const familyOf = (text: string): Cidr['family'] => (text.includes(':') ? 6 : 4)

/** The CIDRs in a comma-separated list. An interface name has none. */
export const cidrsIn = (text: string | undefined): string[] =>
  splitCommaList(text ?? '').filter((item) => parseCidr(item) !== null)
