import { containsCidr, mergeCidr } from 'cidr-tools'
import { stringifyIp } from 'ip-bigint'
import { ADDRESS_BITS, parseAddress, parseCidr } from './cidr.ts'

/** Formats an address as four octets, or in the shortest IPv6 form (RFC 5952). */
export const formatIpAddress = (family: 4 | 6, value: bigint): string =>
  stringifyIp({ version: family, number: BigInt.asUintN(ADDRESS_BITS[family], value) })

/** Normalises an IP address so that equal addresses are equal strings. Other text is returned unchanged. */
export const canonicalAddress = (text: string): string => {
  if (!text.includes(':')) return text // Valid IPv4 addresses have only one form, so only IPv6 needs normalising.
  const address = parseAddress(text)
  return address === null ? text : formatIpAddress(address.family, address.value)
}

/**
 * Returns the CIDRs that exactly cover an address range, which cidr-tools can't read. The result is empty
 * unless both ends are valid addresses of the same family.
 */
export const cidrsForRange = (first: string, last: string): string[] => {
  const from = parseAddress(first)
  const to = parseAddress(last)
  if (from === null || to === null || from.family !== to.family) return []
  const cover = (base: bigint, prefix: number): string[] => {
    const size = 1n << BigInt(ADDRESS_BITS[from.family] - prefix)
    const end = base + size - 1n
    if (end < from.value || base > to.value) return []
    if (base >= from.value && end <= to.value)
      return [`${formatIpAddress(from.family, base)}/${String(prefix)}`]
    return [...cover(base, prefix + 1), ...cover(base + size / 2n, prefix + 1)]
  }
  return cover(0n, 0)
}

const isNetworkOrAddress = (text: string): boolean => (parseCidr(text) ?? parseAddress(text)) !== null

/**
 * Merges networks and addresses into a minimal sorted list of CIDRs, with host bits cleared. Invalid entries
 * are dropped.
 */
export const mergeCidrs = (cidrs: readonly string[]): string[] => mergeCidr(cidrs.filter(isNetworkOrAddress))

/** True if `networks` together contain every address of `others`. Invalid entries are ignored. */
export const coversNetworks = (networks: readonly string[], others: readonly string[]): boolean =>
  containsCidr(networks.filter(isNetworkOrAddress), others.filter(isNetworkOrAddress))
