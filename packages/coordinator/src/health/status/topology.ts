import {
  compareNames,
  type NetworkSection,
  parseCidr,
  formatMessage,
  formatIpAddress,
  createMessage,
  type Topology,
} from '@drover/protocol'
import { cidrsIn, familyOf } from '@drover/protocol/spec'
import { rankAddresses } from '../../core/planner/addresses/choose-address.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { portsView } from './ports.ts'

type Link = Topology['hosts'][number]['links'][number]
type InterfaceAddress = Pick<Link, 'ip' | 'iface'>

const MAX_REJECTED = 32
const NO_NETWORK: NetworkSection = { nics: [], routes: [], defaultRoute: null }

/** Returns an interface's current details from the host's network inventory. */
const interfaceOf = (
  { nics, routes }: NetworkSection,
  { ip, iface }: InterfaceAddress,
): Pick<Link, 'network' | 'mtu' | 'kind' | 'gateway'> => {
  const { addresses = [], mtu = null, kind = null, vpn } = nics.find(({ name }) => name === iface) ?? {}
  const cidr = parseCidr(`${ip}/${String(addresses.find((address) => address.ip === ip)?.prefix)}`)
  const [route] = routes
    .filter(
      ({ dst, dev, via }) => dst === 'default' && dev === iface && via?.includes(':') === ip.includes(':'),
    )
    .toSorted((a, b) => a.metric - b.metric)
  return {
    network: cidr === null ? null : `${formatIpAddress(cidr.family, cidr.base)}/${String(cidr.prefix)}`,
    mtu,
    kind: vpn === undefined ? kind : 'vpn',
    gateway: route?.via ?? null,
  }
}

/** Of a network's two ranges, returns the one that an address was chosen from. */
const networkFor = (network: string | undefined, { ip }: InterfaceAddress): string | undefined =>
  cidrsIn(network).find((cidr) => familyOf(cidr) === familyOf(ip)) ?? network

const rejectedOf = (
  { nics, defaultRoute }: NetworkSection,
  network: string | undefined,
  { ip: own, secondIp }: InterfaceAddress & { readonly secondIp?: string },
): Link['rejected'] =>
  rankAddresses(
    { addresses: nics.flatMap((nic) => nic.addresses), defaultInterface: defaultRoute?.iface ?? null },
    { network, family: own.includes(':') ? 6 : 4 },
  )
    .filter(({ ip }) => ip !== own && ip !== secondIp)
    .slice(0, MAX_REJECTED)
    .map(({ iface, ip, rejection }) => ({
      iface,
      ip,
      why: formatMessage(rejection ?? createMessage('unfit.second')),
    }))

/** Returns a host's resolved node and external addresses, with the reasons for choosing them. */
const linksOf = ({ spec, resolved }: ClusterRow, { id, name, inventory }: HostRow): Link[] =>
  (['node', 'external'] as const).flatMap((use) => {
    const assigned = resolved[use]?.[id]
    if (assigned === undefined) return []
    const network = inventory.sections.network ?? NO_NETWORK
    const reason = resolved.why.find(({ args }) => args['ip'] === assigned.ip && args['host'] === name)
    const why = formatMessage(reason ?? createMessage('address.found'))
    const { ip, iface, secondIp }: InterfaceAddress & { readonly secondIp?: string } = assigned
    const rejected = rejectedOf(network, networkFor(spec.network[use], assigned), assigned)
    const first = { use, ip, iface, ...interfaceOf(network, assigned), why, rejected }
    if (secondIp === undefined) return [first]
    const second = { ip: secondIp, iface }
    const paired = formatMessage(createMessage('address.paired', { host: name, ...second, other: ip }))
    return [first, { use, ...second, ...interfaceOf(network, second), why: paired, rejected: [] }]
  })

/** Builds the view of a cluster's hosts and their networks, as approved. */
export const topologyView = (state: FleetState, cluster: ClusterRow): Topology => {
  const { spec, resolved } = cluster
  const hosts = memberHostsOf(state, resolved.roles).map((host) => ({
    name: host.name,
    role: resolved.roles[host.id] ?? 'agent',
    links: linksOf(cluster, host),
  }))
  return {
    cluster: spec.cluster,
    hosts: hosts.toSorted((a, b) => compareNames(b.role, a.role) || compareNames(a.name, b.name)),
    vip: spec.vip?.address ?? null,
    pools: (spec.addons ?? []).flatMap(({ pool = [] }) => pool),
    pods: spec.network.pods,
    services: spec.network.services,
    ports: portsView(state, cluster),
  }
}
