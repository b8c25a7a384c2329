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
