/**
 * Pod and Service ranges that rarely collide with host networks. The IPv4 ones are the k3s defaults; k3s has
 * none for IPv6.
 */
export const USUAL_RANGES = {
  4: { pods: '10.42.0.0/16', services: '10.43.0.0/16' },
  6: { pods: 'fd42::/48', services: 'fd43::/112' },
} as const

/** Returns the spec settings to suggest for hosts of an IP family. */
export const rangesToSet = (family: 4 | 6): string =>
  `network.pods to ${USUAL_RANGES[family].pods} and network.services to ${USUAL_RANGES[family].services}`
