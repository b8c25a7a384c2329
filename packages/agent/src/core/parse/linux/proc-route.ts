import { canonicalAddress } from '@drover/protocol'

/**
 * An IPv4 route in the main table, from /proc/net/route. Addresses are numbers in host byte order, and a
 * reject route has the interface `*`.
 */
export type ProcRoute = {
  readonly iface: string
  readonly base: number
  readonly mask: number
  readonly metric: number
}

/** Parses an address from the hex that the kernel prints on a little-endian machine. */
const address = (hex: string): number => Number.parseInt((hex.match(/../g) ?? []).toReversed().join(''), 16)

/** An IPv6 route in any table, from /proc/net/ipv6_route. `to` is a CIDR. */
export type ProcRoute6 = { readonly iface: string; readonly to: string }

/** Parses /proc/net/ipv6_route, skipping invalid lines. */
export const parseProcRoute6 = (text: string): readonly ProcRoute6[] =>
  text.split('\n').flatMap((line) => {
    const [dst = '', prefix = '', ...others] = line.trim().split(/\s+/)
    const iface = others.at(-1) ?? ''
    if (!/^[0-9a-f]{32}$/.test(dst) || !/^[0-9a-f]{2}$/.test(prefix) || others.length !== 8) return []
    const address = canonicalAddress((dst.match(/..../g) ?? []).join(':'))
    return [{ iface, to: `${address}/${String(Number.parseInt(prefix, 16))}` }]
  })

/** Parses /proc/net/route, skipping invalid lines. */
export const parseProcRoute = (text: string): readonly ProcRoute[] =>
  text.split('\n').flatMap((line) => {
    const [iface = '', dst = '', , , , , metric = '', mask = ''] = line.trim().split(/\s+/)
    if (!/^[0-9A-F]{8}$/.test(dst) || !/^[0-9A-F]{8}$/.test(mask) || !/^\d+$/.test(metric)) return []
    return [{ iface, base: address(dst), mask: address(mask), metric: Number(metric) }]
  })
