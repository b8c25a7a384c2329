import {
  byName,
  type NetworkSection,
  parseCidr,
  render,
  renderAddress,
  say,
  type Topology,
} from '@drover/protocol'
import { weighAddresses } from '../core/planner/settle/address.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { membersOf, type World } from '../world/world.ts'
import { showPorts } from './ports.ts'

type Link = Topology['hosts'][number]['links'][number]
type Place = Pick<Link, 'ip' | 'iface'>

const MOST_REJECTED = 32
const NO_NETWORK: NetworkSection = { nics: [], routes: [], defaultRoute: null }

/** Returns an interface's current details from the host's network inventory. */
const interfaceOf = (
  { nics, routes }: NetworkSection,
  { ip, iface }: Place,
): Pick<Link, 'network' | 'mtu' | 'kind' | 'gateway'> => {
  const { addresses = [], mtu = null, kind = null, vpn } = nics.find(({ name }) => name === iface) ?? {}
  const cidr = parseCidr(`${ip}/${String(addresses.find((address) => address.ip === ip)?.prefix)}`)
  const [route] = routes
    .filter(
      ({ dst, dev, via }) => dst === 'default' && dev === iface && via?.includes(':') === ip.includes(':'),
    )
    .toSorted((a, b) => a.metric - b.metric)
  return {
    network: cidr === null ? null : `${renderAddress(cidr.family, cidr.base)}/${String(cidr.prefix)}`,
    mtu,
    kind: vpn === undefined ? kind : 'vpn',
    gateway: route?.via ?? null,
  }
}

const rejectedOf = (
  { nics, defaultRoute }: NetworkSection,
  network: string | undefined,
  { ip: own }: Place,
): Link['rejected'] =>
  weighAddresses(
    { addresses: nics.flatMap((nic) => nic.addresses), defaultInterface: defaultRoute?.iface ?? null },
    { network, family: own.includes(':') ? 6 : 4 },
  )
    .filter(({ ip }) => ip !== own)
    .slice(0, MOST_REJECTED)
    .map(({ iface, ip, against }) => ({ iface, ip, why: render(against ?? say('unfit.second')) }))

/** Returns a host's resolved node and external addresses, with the reasons for choosing them. */
const linksOf = ({ spec, settled }: ClusterRow, { id, name, inventory }: HostRow): Link[] =>
  (['node', 'external'] as const).flatMap((use) => {
    const place = settled[use]?.[id]
    if (place === undefined) return []
    const network = inventory.sections.network ?? NO_NETWORK
    const said = settled.why.find(({ args }) => args['ip'] === place.ip && args['host'] === name)
    const why = render(said ?? say('address.found'))
    return [
      {
        use,
        ...place,
        ...interfaceOf(network, place),
        why,
        rejected: rejectedOf(network, spec.network[use], place),
      },
    ]
  })

/** Builds the view of a cluster's hosts and their networks, as approved. */
export const showTopology = (world: World, cluster: ClusterRow): Topology => {
  const { spec, settled } = cluster
  const hosts = membersOf(world, settled.roles).map((host) => ({
    name: host.name,
    role: settled.roles[host.id] ?? 'agent',
    links: linksOf(cluster, host),
  }))
  return {
    cluster: spec.cluster,
    hosts: hosts.toSorted((a, b) => byName(b.role, a.role) || byName(a.name, b.name)),
    vip: spec.vip?.address ?? null,
    pools: (spec.addons ?? []).flatMap(({ pool = [] }) => pool),
    pods: spec.network.pods,
    services: spec.network.services,
    ports: showPorts(world, cluster),
  }
}
