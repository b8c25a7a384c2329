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

/** Returns a figure of /proc/meminfo in bytes, or NaN if it isn't there. */
export const meminfoBytes = (meminfo: string, name: 'MemTotal' | 'MemAvailable'): number =>
  Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(meminfo)?.[1]) * 1024
