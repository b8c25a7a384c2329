import { type HostView, isInAny, parseAddress } from '@drover/protocol'

/** Compares addresses by value, because IPv6 has several spellings. */
export const isSameAddress = (a: string, b: string): boolean =>
  a.includes(':') === b.includes(':') && parseAddress(a)?.value === parseAddress(b)?.value

/** True if the address is in one of the host's networks, or the host has a route to it other than the default. */
export const hasRouteTo = ({ measured }: HostView, ip: string): boolean => {
  const { addresses = [], routes = [] } = measured?.value ?? {}
  return isInAny([...addresses.map((own) => `${own.ip}/${String(own.prefix)}`), ...routes], ip)
}
