import { cidrStringsOverlap, parseAddress } from '../../net/cidr.ts'
import { cidrsIn, familyOf } from '../../net/comma-list.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue, SpecPath } from '../errors/spec-error.ts'
import { addressesIn, ipFamiliesOf } from '../host-network.ts'
import { unroutableReason } from './names.ts'

const addressError = ({ network }: ClusterSpec, ip: string): string | null => {
  if (parseAddress(ip) === null) return 'must be an IP address such as 203.0.113.11'
  const own = (['pods', 'services'] as const).find((field) =>
    cidrsIn(network[field]).some((cidr) =>
      cidrStringsOverlap(cidr, `${ip}/${familyOf(ip) === 4 ? 32 : 128}`),
    ),
  )
  return own === undefined
    ? unroutableReason(ip)
    : `lies in network.${own} ${network[own]}, which is only for the cluster itself`
}

const firstError = (spec: ClusterSpec, addresses: readonly string[]): string | null =>
  addresses.map((ip) => addressError(spec, ip)).find((reason) => reason !== null) ?? null

const nodeAddressError = (spec: ClusterSpec, addresses: readonly string[]): string | null => {
  const families = addresses.map(familyOf)
  if (new Set(families).size < families.length)
    return 'has two addresses of one IP family: give one address, or one IPv4 and one IPv6 address'
  return families.some((family) => ipFamiliesOf(spec).includes(family))
    ? firstError(spec, addresses)
    : `is IPv${families.join()}, but network.pods is IPv${ipFamiliesOf(spec).join()}`
}

const advertisedAddressError = (spec: ClusterSpec, addresses: readonly string[]): string | null => {
  const [primary = 4] = ipFamiliesOf(spec)
  return addresses.map(familyOf).join() === String(primary)
    ? firstError(spec, addresses)
    : `must be one IPv${primary} address, like the first range of network.services`
}

/** Rejects addresses under `nodes` that k3s can't use. The plan checks whether the hosts have them. */
export const checkHostNetworks = (spec: ClusterSpec): readonly SpecIssue[] =>
  Object.entries(spec.nodes ?? {}).flatMap(([host, { address, options = {} }]) => {
    const fields: readonly (readonly [SpecPath, unknown, typeof firstError])[] = [
      [['address'], address, nodeAddressError],
      [['options', 'node-external-ip'], options['node-external-ip'], firstError],
      [['options', 'advertise-address'], options['advertise-address'], advertisedAddressError],
    ]
    return fields.flatMap(([path, value, errorOf]) => {
      const reason = value === undefined ? null : errorOf(spec, addressesIn(value))
      return reason === null ? [] : [{ path: ['nodes', host, ...path], value, reason }]
    })
  })
