import { cidrContains, type HostView, parseAddress, parseCidr } from '@drover/protocol'

export const isInAny = (networks: readonly string[], ip: string): boolean =>
  networks.some((text) => {
    const cidr = parseCidr(text)
    return cidr !== null && cidrContains(cidr, ip)
  })

const PRIVATE_NETWORKS = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', 'fc00::/7']

/** False for a private address, and for a name. */
export const isPublicAddress = (text: string): boolean =>
  parseAddress(text) !== null && !isInAny(PRIVATE_NETWORKS, text)

/** Compares addresses by value, because IPv6 has several spellings. */
export const isSameAddress = (a: string, b: string): boolean =>
  a.includes(':') === b.includes(':') && parseAddress(a)?.value === parseAddress(b)?.value

/** True if the address is in one of the host's networks, or the host has a route to it other than the default. */
export const hasRouteTo = ({ measured }: HostView, ip: string): boolean => {
  const { addresses = [], routes = [] } = measured?.value ?? {}
  return isInAny([...addresses.map((own) => `${own.ip}/${String(own.prefix)}`), ...routes], ip)
}
