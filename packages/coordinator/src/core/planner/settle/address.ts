import {
  type Address,
  holds,
  type HostView,
  type Measured,
  parseAddress,
  parseCidr,
  ROUTE,
  type Said,
  say,
} from '@drover/protocol'

/** The address that a node uses, with the evidence; null where the host has none that fits. */
export type ChosenAddress = { readonly ip: string; readonly iface: string; readonly why: Said }

/** What a node address is picked by: the spec's network (CIDR or interface) and the family of the pods. */
export type Wanted = { readonly network: string | undefined; readonly family: 4 | 6 }

type Networks = Pick<Measured, 'addresses' | 'defaultInterface'>

/** Link-local, loopback and unspecified addresses name no host to others. */
const isGlobal = ({ ip }: Address): boolean => !/^(?:127\.|169\.254\.|0\.|fe80:|::1$|::$)/i.test(ip)

/** Addresses of k3s's own bridges and tunnels, and of the link of a made default route, are not the host's. */
const isOwn = ({ iface }: Address): boolean =>
  iface !== ROUTE.link && !/^(?:cni|flannel|kube-|veth|docker)/.test(iface)

/** Lower addresses first, given ones after fixed ones, so that the same host always gives the same answer. */
const steady = (a: Address, b: Address): number => {
  if (a.dynamic !== b.dynamic) return a.dynamic ? 1 : -1
  const [left, right] = [parseAddress(a.ip)?.value ?? 0n, parseAddress(b.ip)?.value ?? 0n]
  return left < right ? -1 : 1
}

const outside = (
  { ip, iface }: Address,
  network: string | undefined,
  { defaultInterface }: Networks,
): Said | null => {
  if (network === undefined) return iface === defaultInterface ? null : say('unfit.route')
  const cidr = parseCidr(network)
  return (cidr === null ? iface === network : holds(cidr, ip)) ? null : say('unfit.network', { network })
}

/**
 * Others can't rely on what the kernel marks as passing, nor on an address that it never sends from: that is
 * a floating one, which another host may have tomorrow. Older Drover agents tell neither.
 */
const unfit = (address: Address, { network, family }: Wanted, host: Networks): Said | null => {
  if (parseAddress(address.ip)?.family !== family) return say('unfit.family', { family })
  if (address.passing !== undefined) return say('unfit.passing', { how: address.passing })
  return address.source === null ? say('unfit.floating') : outside(address, network, host)
}

/** The addresses by which others could know a host, the best first, each with what speaks against it. */
export const weighAddresses = (
  host: Networks,
  wanted: Wanted,
): readonly (Address & { readonly against: Said | null })[] =>
  host.addresses
    .filter((address) => isGlobal(address) && isOwn(address))
    .toSorted(steady)
    .map((address) => ({ ...address, against: unfit(address, wanted, host) }))

/** The same in a few words, for a sentence. */
export const addressesText = (host: Networks): string => {
  const all = weighAddresses(host, { network: undefined, family: 4 }).map(
    ({ ip, iface }) => `${ip} on ${iface}`,
  )
  return [...all.slice(0, 4), ...(all.length > 4 ? ['…'] : [])].join(', ') || 'none'
}

/**
 * Picks a host's node address: in the spec's network, on the spec's interface, or else where the default
 * route leaves.
 */
export const chooseAddress = (host: HostView, wanted: Wanted): ChosenAddress | null => {
  const measured = host.measured?.value
  const found = measured && weighAddresses(measured, wanted).find(({ against }) => against === null)
  if (measured === undefined || found === undefined) return null
  const [{ ip, iface }, { network }] = [found, wanted]
  const args = { host: host.name, ip, iface }
  if (typeof found.source === 'string')
    return { ip, iface, why: say('address.source', { ...args, evidence: found.source }) }
  if (network !== undefined) return { ip, iface, why: say('address.spec', { ...args, network }) }
  return {
    ip,
    iface,
    why: say('address.default', { ...args, evidence: measured.defaultEvidence ?? `default dev ${iface}` }),
  }
}
