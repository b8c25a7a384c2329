import { ADDRESS_BITS, type Cidr, parseAddress, parseCidr } from './cidr.ts'

type AddressRange = { readonly family: 4 | 6; readonly first: bigint; last: bigint }

const longestZeros = (groups: readonly string[]): { at: number; length: number } => {
  let best = { at: -1, length: 1 }
  for (let at = 0; at < groups.length; at += 1) {
    let length = 0
    while (groups[at + length] === '0') length += 1
    if (length > best.length) best = { at, length }
  }
  return best
}

const renderV6 = (value: bigint): string => {
  const groups = Array.from({ length: 8 }, (_, index) =>
    ((value >> BigInt(112 - index * 16)) & 0xffffn).toString(16),
  )
  const { at, length } = longestZeros(groups)
  if (at === -1) return groups.join(':')
  return `${groups.slice(0, at).join(':')}::${groups.slice(at + length).join(':')}`
}

/** Formats an address as four octets, or in the shortest IPv6 form (RFC 5952). */
export const formatIpAddress = (family: 4 | 6, value: bigint): string =>
  family === 6
    ? renderV6(value)
    : [24n, 16n, 8n, 0n].map((shift) => String((value >> shift) & 255n)).join('.')

/** Normalises an IP address so that equal addresses are equal strings. Other text is returned unchanged. */
export const canonicalAddress = (text: string): string => {
  if (!text.includes(':')) return text // Valid IPv4 addresses have only one form, so only IPv6 needs normalising.
  const cidr = parseCidr(`${text}/128`)
  return cidr === null ? text : formatIpAddress(cidr.family, cidr.base)
}

/**
 * Returns the CIDRs that exactly cover an address range. The result is empty unless both ends are valid
 * addresses of the same family.
 */
export const cidrsForRange = (first: string, last: string): string[] => {
  const from = parseAddress(first)
  const to = parseAddress(last)
  if (from === null || to === null || from.family !== to.family) return []
  return rangeToCidrs({ family: from.family, first: from.value, last: to.value })
}

const toRange = ({ family, base, prefix }: Cidr): AddressRange => ({
  family,
  first: base,
  last: base + (1n << BigInt(ADDRESS_BITS[family] - prefix)) - 1n,
})

const rangeToCidrs = ({ family, first, last }: AddressRange): string[] => {
  const found: string[] = []
  for (let at = first; at <= last;) {
    let hostBits = 0
    while (
      hostBits < ADDRESS_BITS[family] &&
      at % (1n << BigInt(hostBits + 1)) === 0n &&
      at + (1n << BigInt(hostBits + 1)) - 1n <= last
    )
      hostBits += 1
    found.push(`${formatIpAddress(family, at)}/${String(ADDRESS_BITS[family] - hostBits)}`)
    at += 1n << BigInt(hostBits)
  }
  return found
}

const compareRanges = (a: AddressRange, b: AddressRange): number => {
  if (a.family !== b.family) return a.family - b.family
  return a.first < b.first ? -1 : Number(a.first > b.first)
}

/**
 * Merges networks and addresses into a minimal sorted list of CIDRs, with host bits cleared. Invalid entries
 * are dropped.
 */
export const mergeCidrs = (cidrs: readonly string[]): string[] => {
  const parsed = cidrs.map((text) =>
    parseCidr(text.includes('/') ? text : `${text}/${text.includes(':') ? '128' : '32'}`),
  )
  const merged: AddressRange[] = []
  for (const range of parsed
    .filter((one) => one !== null)
    .map(toRange)
    .toSorted(compareRanges)) {
    const last = merged.at(-1)
    if (last?.family === range.family && range.first <= last.last + 1n)
      last.last = range.last > last.last ? range.last : last.last
    else merged.push({ ...range })
  }
  return merged.flatMap(rangeToCidrs)
}

/** True if `networks` together contain every address of `others`. */
export const coversNetworks = (networks: readonly string[], others: readonly string[]): boolean =>
  mergeCidrs([...networks, ...others]).join() === mergeCidrs(networks).join()
