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

/** A listening TCP socket or a bound UDP socket. */
export type ListeningSocket = { readonly proto: 'tcp' | 'udp'; readonly port: number; readonly inode: string }

/** The state codes in /proc/net/{tcp,tcp6,udp,udp6}: TCP_LISTEN for TCP, and TCP_CLOSE for unconnected UDP. */
const LISTENING_STATE = { tcp: '0A', udp: '07' } as const

/** Parses the listening sockets from /proc/net/tcp, tcp6, udp or udp6, skipping invalid lines. */
export const parseProcSockets = (proto: 'tcp' | 'udp', text: string): readonly ListeningSocket[] =>
  text.split('\n').flatMap((line) => {
    const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/\s+/)
    const port = Number.parseInt(local.split(':')[1] ?? '', 16)
    return state === LISTENING_STATE[proto] && Number.isInteger(port) ? [{ proto, port, inode }] : []
  })

/**
 * Parses the files that a process can write through memory from /proc/PID/maps. The numbers are those of
 * stat.
 */
export const parseSharedMappings = (
  maps: string,
): readonly { readonly device: number; readonly inode: number }[] =>
  [...maps.matchAll(/^\S+ .w.s \S+ ([\da-f]+):([\da-f]+) (\d+)/gm)].map(([, high = '', low = '', inode]) => {
    const major = Number.parseInt(high, 16)
    const minor = Number.parseInt(low, 16)
    return { device: Math.floor(minor / 256) * 2 ** 20 + major * 256 + (minor % 256), inode: Number(inode) }
  })

/** Returns a figure of /proc/meminfo in bytes, or NaN if it isn't there. */
export const meminfoBytes = (meminfo: string, name: 'MemTotal' | 'MemAvailable'): number =>
  Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(meminfo)?.[1]) * 1024
