import { parseAddress, parseCidr } from '../../net/cidr.ts'
import { splitCommaList } from '../../net/comma-list.ts'
import { mergeCidrs } from '../../net/merge-cidrs.ts'

/** Returns the prefix length of a netmask such as 255.255.255.0, or null if it isn't one. */
const prefixLengthOf = (mask: string): number | null => {
  const address = parseAddress(mask)
  if (address?.family !== 4) return null
  const bits = address.value.toString(2).padStart(32, '0')
  return /^1+0*$/.test(bits) ? bits.lastIndexOf('1') + 1 : null
}

/** Replaces a netmask in the text with its prefix length. */
const withPrefixLength = (text: string): string => {
  const [address = '', mask = '', ...more] = text.trim().split(/\s*\/\s*|\s+/)
  const bits = more.length === 0 ? (prefixLengthOf(mask) ?? mask) : ''
  return `${address}/${String(bits)}`
}

/** Normalizes forms such as `10.0.0.11/24` and `10.0.0.0/255.255.255.0` to the network's CIDR. */
export const normalizeNetwork = (value: unknown): unknown => {
  if (typeof value !== 'string') return value
  const text = withPrefixLength(value)
  const cidr = parseCidr(text)
  if (cidr === null) return value
  return cidr.base === cidr.address ? text : (mergeCidrs([text])[0] ?? value)
}

/**
 * Normalizes an admin network, turning a single address into a /32 or /128. A CIDR with host bits is
 * ambiguous, so those bits are kept.
 */
export const normalizeAdminNetwork = (value: unknown): unknown => {
  if (typeof value !== 'string') return value
  const address = parseAddress(value.trim())
  if (address !== null) return `${value.trim()}/${address.family === 4 ? '32' : '128'}`
  const text = withPrefixLength(value)
  return parseCidr(text) === null ? value : text
}

/** Strips the prefix length from an address such as `192.168.20.225/24`. */
export const normalizeAddress = (value: unknown): unknown => {
  const cidr = typeof value === 'string' ? parseCidr(value.trim()) : null
  return cidr === null || typeof value !== 'string' ? value : value.trim().replace(/\/.*$/, '')
}

/** Accepts a list, or spaces after the comma, where k3s writes one value of each IP family with a comma. */
const asCommaList =
  (normalize: (item: string) => unknown) =>
  (value: unknown): unknown => {
    const items: readonly unknown[] = [value].flat()
    if (items.length === 0 || !items.every((item) => typeof item === 'string')) return value
    return items.flatMap(splitCommaList).map(normalize).join(',')
  }

export const normalizeNetworks = asCommaList(normalizeNetwork)

export const normalizeAddresses = asCommaList(normalizeAddress)
