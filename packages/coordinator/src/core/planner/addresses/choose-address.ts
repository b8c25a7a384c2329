import {
  type Address,
  cidrContains,
  createMessage,
  FALLBACK_ROUTE,
  type HostMeasurements,
  type HostView,
  isInAny,
  type Message,
  parseAddress,
  parseCidr,
} from '@drover/protocol'
import { sortNodeAddresses } from '@drover/protocol/net'

/** The address chosen for a node, with its interface and the reason for the choice. */
export type ChosenAddress = { readonly ip: string; readonly iface: string; readonly why: Message }

/** The criteria for a node address: the spec's network (a CIDR or interface) and the pods' IP family. */
export type AddressCriteria = { readonly network: string | undefined; readonly family: 4 | 6 }

type Networks = Pick<HostMeasurements, 'addresses' | 'defaultInterface' | 'defaultSource'>

export const NO_NETWORKS: Networks = { addresses: [], defaultInterface: null }

/** Link-local, loopback and unspecified addresses can't identify a host to others. */
const isGlobal = ({ ip }: Address): boolean => !/^(?:127\.|169\.254\.|0\.|fe80:|::1$|::$)/i.test(ip)

/**
 * False for the addresses of container bridges and tunnels, and of the link that carries Drover's default
 * route.
 */
const isOwn = ({ iface }: Address): boolean =>
  iface !== FALLBACK_ROUTE.link && !/^(?:cni|flannel|kube-|veth|docker)/.test(iface)

const outsideNetworkReason = (
  { ip, iface }: Address,
  network: string | undefined,
  { defaultInterface }: Networks,
): Message | null => {
  if (network === undefined) return iface === defaultInterface ? null : createMessage('unfit.route')
  const cidr = parseCidr(network)
  return (cidr === null ? iface === network : cidrContains(cidr, ip))
    ? null
    : createMessage('unfit.network', { network })
}

/**
 * Returns why an address can't be the node address, or null if it can. It must have the right family and
 * network, and must not be secondary, temporary or deprecated. An address that the host never sends from is
 * rejected too, because it may float between hosts. Older Drover agents report neither those flags nor source
 * addresses.
 */
const unsuitableReason = (
  address: Address,
  { network, family }: AddressCriteria,
  host: Networks,
): Message | null => {
  if (parseAddress(address.ip)?.family !== family) return createMessage('unfit.family', { family })
  if (address.passing !== undefined) return createMessage('unfit.passing', { how: address.passing })
  return address.source === null
    ? createMessage('unfit.floating')
    : outsideNetworkReason(address, network, host)
}

/** Returns a host's candidate node addresses, best first, each with the reason if it is unsuitable. */
export const rankAddresses = (
  host: Networks,
  wanted: AddressCriteria,
): readonly (Address & { readonly rejection: Message | null })[] =>
  sortNodeAddresses(
    host.addresses.filter((address) => isGlobal(address) && isOwn(address)),
    host.defaultSource,
  ).map((address) => ({ ...address, rejection: unsuitableReason(address, wanted, host) }))

/** Lists a host's candidate addresses briefly, for a message. */
export const formatAddresses = (host: Networks): string => {
  const all = rankAddresses(host, { network: undefined, family: 4 }).map(
    ({ ip, iface }) => `${ip} on ${iface}`,
  )
  return [...all.slice(0, 4), ...(all.length > 4 ? ['…'] : [])].join(', ') || 'none'
}

/**
 * Picks a host's node address: in the spec's network, on the spec's interface, or else on the default route's
 * interface. Returns null if none fits.
 */
export const chooseNodeAddress = (host: HostView, wanted: AddressCriteria): ChosenAddress | null => {
  const measured = host.measured?.value
  const found = measured && rankAddresses(measured, wanted).find(({ rejection }) => rejection === null)
  if (measured === undefined || found === undefined) return null
  const { ip, iface } = found
  const { network } = wanted
  const args = { host: host.name, ip, iface }
  if (typeof found.source === 'string')
    return { ip, iface, why: createMessage('address.source', { ...args, evidence: found.source }) }
  if (network !== undefined) return { ip, iface, why: createMessage('address.spec', { ...args, network }) }
  return {
    ip,
    iface,
    why: createMessage('address.default', {
      ...args,
      evidence: measured.defaultEvidence ?? `default dev ${iface}`,
    }),
  }
}

/** Compares addresses by value, because IPv6 has several spellings. */
export const isSameAddress = (a: string, b: string): boolean =>
  a.includes(':') === b.includes(':') && parseAddress(a)?.value === parseAddress(b)?.value

/** True if the address is in one of the host's networks, or the host has a route to it other than the default. */
export const hasRouteTo = ({ measured }: HostView, ip: string): boolean => {
  const { addresses = [], routes = [] } = measured?.value ?? {}
  return isInAny([...addresses.map((own) => `${own.ip}/${String(own.prefix)}`), ...routes], ip)
}
