import { cidrStringsOverlap, mergeCidrs } from '@drover/protocol'
import { apiUrl } from '../api-url.ts'
import { type AdoptableHost, commonValueOf, type HostSettings } from './adoptable-host.ts'
import {
  defaultCidrFlags,
  flagsWithSecretReferences,
  type K3sFlagValues,
  nodeAddressesOf,
} from './effective-settings.ts'
import { withoutSnapshotFlags } from './snapshot-settings.ts'

const nodeAddressOf = ({ addresses, existing }: AdoptableHost) =>
  addresses.find(({ ip }) => ip === existing.ip)

/** The subnet of a host's node address. An address with a full mask, as on Tailscale, has none. */
const subnetOf = (host: AdoptableHost): string | undefined => {
  const address = nodeAddressOf(host)
  if (address === undefined || address.prefix === (address.ip.includes(':') ? 128 : 32)) return undefined
  return mergeCidrs([`${address.ip}/${String(address.prefix)}`])[0]
}

/** The pod and service ranges in effect. */
const rangesOf = ({ existing: { ip, flags } }: AdoptableHost): readonly string[] =>
  Object.entries(defaultCidrFlags(ip)).flatMap(([flag, ranges]) => flags[flag] ?? ranges)

/**
 * Returns the value of `network.node`: the subnet that all Nodes share, or else the interface that they
 * share. The interface is left out if it has the default route on every host.
 */
export const nodeNetworkOf = (hosts: readonly AdoptableHost[], first: AdoptableHost): string | undefined => {
  const subnet = commonValueOf(hosts.map(subnetOf))
  if (subnet !== undefined && !rangesOf(first).some((range) => cidrStringsOverlap(range, subnet)))
    return subnet
  const iface = commonValueOf(hosts.map((host) => nodeAddressOf(host)?.iface))
  return hosts.every(({ defaultInterface }) => defaultInterface === iface) ? undefined : iface
}

/**
 * Returns the addresses to pin in the spec: the values of `node-ip` if that flag is set. Otherwise the node
 * address is pinned only if neither `network.node` nor the default route selects it.
 */
const fixedAddressesOf = (
  host: AdoptableHost,
  network: string | undefined,
): readonly string[] | undefined => {
  const address = nodeAddressOf(host)
  if (address === undefined) return undefined
  const isImplied = network !== undefined || address.iface === host.defaultInterface
  return host.existing.flags['node-ip'] ?? (isImplied ? undefined : [address.ip])
}

const withoutImplied = (values: readonly string[] | undefined, implied: readonly (string | undefined)[]) =>
  values?.filter((value) => !implied.includes(value))

const networkFlagsOf = (
  host: AdoptableHost,
  all: Cluster,
): Readonly<Record<string, readonly string[] | undefined>> => {
  const { name, existing, defaultInterface } = host
  const { flags, ip, node } = existing
  const serverIps = all.servers.flatMap((server) => nodeAddressesOf(server.existing))
  return {
    'advertise-address': withoutImplied(flags['advertise-address'], [flags['node-external-ip']?.[0] ?? ip]),
    'flannel-iface': withoutImplied(flags['flannel-iface'] ?? [defaultInterface ?? ''], [
      nodeAddressOf(host)?.iface,
      '',
    ]),
    'node-ip': fixedAddressesOf(host, all.network),
    'node-name': withoutImplied([node], [name]),
    server: withoutImplied(
      flags['server'],
      all.servers.map((server) => apiUrl(server.existing.ip)),
    ),
    'tls-san': withoutImplied(flags['tls-san'], [...serverIps, all.endpoint]),
  }
}

type Cluster = {
  readonly servers: readonly AdoptableHost[]
  /** The spec's `network.node`. */
  readonly network: string | undefined
  /** The spec's `apiEndpoint`. */
  readonly endpoint: string | undefined
  /** Whether k3s goes on taking snapshots of its own. */
  readonly hasK3sSnapshots: boolean
}

/**
 * Returns the settings that the spec must state for a host. A value that k3s derived is included if Drover
 * would derive a different value, and is left out if Drover derives the same value.
 */
export const settingsToState = (host: AdoptableHost, cluster: Cluster): HostSettings => {
  const { name, existing, addresses } = host
  // A spec's default ranges are IPv4.
  const ranges = existing.role === 'server' && existing.ip.includes(':') ? defaultCidrFlags(existing.ip) : {}
  const running = cluster.hasK3sSnapshots
    ? flagsWithSecretReferences(existing)
    : withoutSnapshotFlags(existing.flags)
  const flags: K3sFlagValues = Object.fromEntries(
    Object.entries({ ...ranges, ...running, ...networkFlagsOf(host, cluster) }).flatMap(
      ([flag, values = []]) => (values.length === 0 ? [] : [[flag, values]]),
    ),
  )
  return { name, role: existing.role, flags, ips: [...addresses.map(({ ip }) => ip), existing.ip] }
}
