import { isInAny, parseAddress } from './cidr.ts'

const PRIVATE_NETWORKS = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', 'fc00::/7']
/** Loopback, link-local and site-local addresses. */
const LOCAL_NETWORKS = ['127.0.0.0/8', '169.254.0.0/16', '::1/128', 'fe80::/9']

/** True for an address of a private network, including those of carrier-grade NAT. */
export const isPrivateAddress = (text: string): boolean => isInAny(PRIVATE_NETWORKS, text)

/** True for an address that the internet may reach. False for a name. */
export const isPublicAddress = (text: string): boolean =>
  parseAddress(text) !== null && !isPrivateAddress(text) && !isInAny(LOCAL_NETWORKS, text)
