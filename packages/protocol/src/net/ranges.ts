import { isInAny, parseAddress } from './cidr.ts'

/** The ranges of RFC 1918, from which home routers assign addresses. */
export const LAN_NETWORKS = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'] as const
const PRIVATE_NETWORKS = [...LAN_NETWORKS, '100.64.0.0/10', 'fc00::/7']
/** Loopback, link-local and site-local addresses. */
const LOCAL_NETWORKS = ['127.0.0.0/8', '169.254.0.0/16', '::1/128', 'fe80::/9']

/** True for an address of a private network, including those of carrier-grade NAT. */
export const isPrivateAddress = (text: string): boolean => isInAny(PRIVATE_NETWORKS, text)

/** True for an address that the internet may reach. False for a name. */
export const isPublicAddress = (text: string): boolean =>
  parseAddress(text) !== null && !isPrivateAddress(text) && !isInAny(LOCAL_NETWORKS, text)

/**
 * Pod and Service ranges that rarely collide with host networks. The IPv4 ones are the k3s defaults; k3s has
 * none for IPv6.
 */
export const DEFAULT_NETWORK_RANGES = {
  4: { pods: '10.42.0.0/16', services: '10.43.0.0/16' },
  6: { pods: 'fd42::/48', services: 'fd43::/112' },
} as const

/** Returns the spec settings to suggest for hosts of an IP family. */
export const suggestNetworkRanges = (family: 4 | 6): string =>
  `network.pods to ${DEFAULT_NETWORK_RANGES[family].pods} and network.services to ${DEFAULT_NETWORK_RANGES[family].services}`
