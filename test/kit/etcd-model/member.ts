/** An etcd member. `id` is a decimal string, and `name` is empty until the member has started once. */
export type EtcdMember = {
  readonly id: string
  readonly name: string
  /** The server's node address, which its peers connect to. */
  readonly ip: string
  readonly learner: boolean
}

/** Formats an address and port for a URL, with brackets around IPv6 addresses. */
export const withPort = (ip: string, port: number): string =>
  `${ip.includes(':') ? `[${ip}]` : ip}:${String(port)}`

export const peerUrl = (ip: string): string => `https://${withPort(ip, 2380)}`

export const clientUrl = (ip: string): string => `https://${withPort(ip, 2379)}`

/**
 * k3s names a member after its Node plus eight hex digits, which are stored with the member's data.
 * `randomBits` is a 32-bit number.
 */
export const memberName = (node: string, randomBits: number): string =>
  `${node}-${randomBits.toString(16).padStart(8, '0')}`

/** Returns the name of the Node that a member is named after. */
export const nodeNameOfMember = (name: string): string => name.replace(/-[^-]*$/, '')

export const votersOf = <M extends Pick<EtcdMember, 'learner'>>(members: readonly M[]): readonly M[] =>
  members.filter(({ learner }) => !learner)

/** Returns the majority of the given number of voters. */
export const quorumOf = (voters: number): number => Math.floor(voters / 2) + 1
