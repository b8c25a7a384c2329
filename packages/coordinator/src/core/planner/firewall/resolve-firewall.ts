import {
  type ClusterSpec,
  createMessage,
  firewallOf,
  type FirewallProber,
  type HostId,
  type HostMeasurements,
  type HostView,
  includesPort,
  isInAny,
  isSameJson,
  LAN_NETWORKS,
  mergeCidrs,
  type Message,
  type PlannerInput,
  type ResolvedConfig,
  type ResolvedFirewall,
  isBelowFloor,
} from '@drover/protocol'
import { coversNetworks, isVirtualInterfaceName } from '@drover/protocol/net'
import { ipFamiliesOf, k3sOptionsFor, podNetworkOf } from '@drover/protocol/spec'
import { portOpeningsOf } from './ports.ts'
import { isSshOpenToAll } from './trial.ts'
import type { CoordinatorAddress, ResolveInput } from '../cluster-state/resolve-input.ts'
import { hostNameOf } from '../cluster-state/names.ts'

/**
 * Returns the sorted interfaces that the firewall filters: all that have an address, except loopback and
 * virtual ones.
 */
export const filteredInterfaces = (
  measured: Pick<HostMeasurements, 'addresses'>,
  nodeInterface: string,
): readonly string[] => {
  const external = measured.addresses
    .map(({ iface }) => iface)
    .filter((iface) => !isVirtualInterfaceName(iface))
  return [...new Set([nodeInterface, ...external])].toSorted()
}

/** Addresses that many machines share, which can't identify a host. */
export const NON_UNIQUE_ADDRESSES = /^(?:127\.|169\.254\.|172\.17\.|fe80:|::1$)/i

const addressesOf = (host: HostView): readonly string[] =>
  (host.measured?.value.addresses ?? []).map(({ ip }) => ip).filter((ip) => !NON_UNIQUE_ADDRESSES.test(ip))

/** True if a machine with these addresses should test SSH access. */
const isAdmin = ({ spec }: ResolveInput, addresses: readonly string[]): boolean =>
  !isSshOpenToAll(spec) && addresses.some((ip) => isInAny(firewallOf(spec)?.admins ?? [], ip))

/** True if one of the addresses of the coordinator's machine belongs to this host. */
export const isCoordinatorHost = ({ addresses }: CoordinatorAddress, host: HostView): boolean =>
  addressesOf(host).some((ip) => addresses.includes(ip))

/**
 * Returns the port of the coordinator or a standby if one of its addresses belongs to this host, otherwise
 * null.
 */
export const coordinatorOn = ({ coordinator }: ResolveInput, host: HostView): number | null =>
  (coordinator === undefined ? [] : [coordinator, ...(coordinator.standbys ?? [])]).find((one) =>
    isCoordinatorHost(one, host),
  )?.port ?? null

type HostFirewallConfig = ResolvedFirewall['hosts'][HostId]
type ResolvedNodes = Pick<ResolvedConfig, 'roles' | 'node' | 'external'>

/**
 * Returns the machines outside the cluster that are in an admin network, and so can test SSH access through a
 * firewall: the coordinator first, then other connected hosts.
 */
const adminProbersOf = (input: ResolveInput, { roles }: ResolvedNodes): readonly FirewallProber[] => {
  const others = Object.entries(input.view.hosts).filter(
    ([id, host]) =>
      !Object.hasOwn(roles, id) &&
      host.online.value &&
      host.state === undefined &&
      host.clone !== true &&
      !isBelowFloor(host) &&
      isAdmin(input, addressesOf(host)),
  )
  const { coordinator } = input
  const self =
    coordinator !== undefined &&
    isAdmin(
      input,
      coordinator.addresses.filter((ip) => !NON_UNIQUE_ADDRESSES.test(ip)),
    )
  return [
    ...(self ? ['coordinator' as const] : []),
    ...others
      .map(([id]) => id as HostId)
      .toSorted()
      .slice(0, 8),
  ]
}

/**
 * Chooses the non-member machines that test new firewall rules. If nothing else can, the CLI does, provided
 * it runs in an admin network and not on one of the hosts. It must then keep running while the plan
 * executes.
 */
const resolveProbers = (
  input: ResolveInput,
  nodes: ResolvedNodes,
): Pick<ResolvedFirewall, 'witnesses' | 'operator'> => {
  const witnesses = adminProbersOf(input, nodes)
  const { operator } = input
  const connected = (Object.keys(nodes.roles) as HostId[]).filter(
    (id) => input.view.hosts[id]?.online.value === true,
  )
  const isAlone = witnesses.length === 0 && connected.length <= 1
  if (!isAlone || operator === undefined || !isAdmin(input, [operator])) return { witnesses }
  const isHost = Object.values(input.view.hosts).some((host) => addressesOf(host).includes(operator))
  return isHost ? { witnesses } : { witnesses: ['operator'], operator }
}

/** Without a `node-external-ip`, flannel uses the node address despite `flannel-external-ip`. */
const hasExternalIp = ({ options, serverOptions, agentOptions, nodes = {} }: ClusterSpec): boolean =>
  [options, serverOptions, agentOptions, ...Object.values(nodes).map((node) => node.options ?? {})].some(
    (all) => Object.keys(all).some((key) => key.startsWith('node-external-ip')),
  )

/** True if flannel's packets come from the members' external addresses, and only members may send them. */
const isTunnelExternal = (spec: ClusterSpec): boolean => {
  if (String(k3sOptionsFor(spec, 'server')['flannel-external-ip']) !== 'true' || !hasExternalIp(spec))
    return false
  const open = portOpeningsOf(spec, 'agent').filter(({ from, proto }) => from === 'anyone' && proto === 'udp')
  const [port] = podNetworkOf(spec).ports
  return port !== undefined && !open.some(({ ports }) => includesPort(ports, port))
}

/**
 * Returns the interfaces on which cluster traffic isn't trusted. If the spec has an external network or the
 * node interface is a VPN, these are all filtered interfaces except the node's and flannel's. Also returns
 * the VPN's port, which must stay open.
 */
const externalInterfacesOf = (
  { spec }: ResolveInput,
  { measured }: HostView,
  { guarded, iface, flannelIface }: ResolvedConfig['node'][HostId] & { readonly guarded: readonly string[] },
): Pick<HostFirewallConfig, 'outside' | 'vpnPort'> => {
  const vpnOn = (name: string | undefined) => measured?.value.vpns?.find((one) => one.iface === name)
  const isSeparated = spec.network.external !== undefined || vpnOn(iface) !== undefined
  const outside = isSeparated ? guarded.filter((name) => name !== iface && name !== flannelIface) : []
  const vpn = vpnOn(iface) ?? vpnOn(flannelIface)
  return {
    ...(outside.length === 0 ? {} : { outside }),
    ...(typeof vpn?.port === 'number' ? { vpnPort: vpn.port } : {}),
  }
}

/**
 * Sets `isFlushed` if firewalld may flush kube-proxy's rules on the host. The flag changes k3s's config, so
 * it stays set, to avoid restarting k3s whenever firewalld is off for a while.
 */
const flushedOf = (
  { spec }: ResolveInput,
  { own }: HostView,
  before: HostFirewallConfig | null,
): Pick<HostFirewallConfig, 'isFlushed'> =>
  before?.isFlushed === true ||
  (own.firewall.frontEnd === 'firewalld' && firewallOf(spec)?.existing !== 'replace')
    ? { isFlushed: true }
    : {}

/** Members count as nodes on the external interfaces only if cluster traffic has to arrive there. */
const externalAccessOf = (
  { spec }: ResolveInput,
  { node, external }: ResolvedNodes,
  { id, outside }: { readonly id: HostId; readonly outside: readonly string[] | undefined },
): Pick<HostFirewallConfig, 'outside' | 'externalIp'> => {
  if (outside === undefined) return {}
  const externalIp = external?.[id]?.ip
  if (!isTunnelExternal(spec) && !Object.values(node).some(({ remote }) => remote === true))
    return { outside }
  return externalIp === undefined ? {} : { externalIp }
}

/**
 * Returns a host's addresses on flannel's interface. Flannel's packets come from those addresses, unless
 * flannel uses the host's external address.
 */
const flannelAddressesOf = (
  { spec }: ResolveInput,
  { measured }: HostView,
  { flannelIface, externalIps }: ResolvedConfig['node'][HostId],
): Pick<HostFirewallConfig, 'flannelIps'> => {
  if (externalIps !== undefined && k3sOptionsFor(spec, 'server')['flannel-external-ip'] === true) return {}
  const flannelIps = (measured?.value.addresses ?? [])
    .filter(
      ({ iface, ip }) => iface === flannelIface && ipFamiliesOf(spec).includes(ip.includes(':') ? 6 : 4),
    )
    .map(({ ip }) => ip)
    .filter((ip) => !ip.startsWith('fe80:'))
  return flannelIps.length === 0 ? {} : { flannelIps }
}

/**
 * With `network.followAddresses`, records a host's current networks if the admin networks include its entire
 * LAN. If the host later moves to another private network, as behind a new router, all private addresses
 * count as admins. Otherwise the firewall would block SSH, and a coordinator on that host.
 */
const plannedNetworksOf = (
  { spec, previous, view }: ResolveInput,
  { addresses }: HostMeasurements,
  { id, ip, guarded }: { readonly id: HostId; readonly ip: string; readonly guarded: readonly string[] },
): Pick<HostFirewallConfig, 'plannedNetworks'> => {
  if (spec.network.followAddresses !== true || !isInAny(LAN_NETWORKS, ip)) return {}
  // A host that has lost its address, and isn't moved by this plan, may depend on the rule right now.
  if (addresses.every((one) => one.ip !== ip)) return plannedNetworksIn(previous, id)
  const areAdmins = (cidrs: readonly string[]): boolean =>
    coversNetworks(firewallOf(spec)?.admins ?? [], cidrs)
  const own = addresses
    .filter((one) => guarded.includes(one.iface) && !one.ip.includes(':'))
    .map((one) => `${one.ip}/${String(one.prefix)}`)
  const lan = own.filter((cidr) => cidr.startsWith(`${ip}/`) && !cidr.endsWith('/32'))
  if (lan.length === 0 || areAdmins(LAN_NETWORKS)) return {}
  if (areAdmins(lan)) return { plannedNetworks: mergeCidrs(own) }
  // The admins may name the network to which an unreachable host has moved since its last inventory.
  return view.hosts[id]?.online.value === false ? plannedNetworksIn(previous, id) : {}
}

const plannedNetworksIn = (resolved: ResolvedConfig | null, id: HostId) => {
  const plannedNetworks = resolved?.firewall?.hosts[id]?.plannedNetworks
  return plannedNetworks === undefined ? {} : { plannedNetworks }
}

/** The admins may be using an interface that is new since the approval, so only a person adds it. */
const guardedInterfacesOf = (
  { unasked }: ResolveInput,
  measured: HostMeasurements,
  { iface, before }: { readonly iface: string; readonly before: HostFirewallConfig | null },
): readonly string[] => {
  const added = unasked === true && before !== null ? [iface] : filteredInterfaces(measured, iface)
  return [...new Set([...(before?.guarded ?? []), ...added])].toSorted()
}

const canBeProbed = (input: ResolveInput, nodes: ResolvedNodes): boolean =>
  Object.keys(nodes.roles).length > 1 ||
  isSshOpenToAll(input.spec) ||
  resolveProbers(input, nodes).witnesses.length > 0

const hasSameRules = (
  { spec, approved }: ResolveInput,
  config: HostFirewallConfig,
  before: HostFirewallConfig | null,
): boolean => isSameJson(config, before) && isSameJson(firewallOf(spec), firewallOf(approved))

/** Returns a host's config in each form that an approved config may have, from the oldest on. */
const ruleFormsOf = (config: HostFirewallConfig, nodeInterface: string): readonly HostFirewallConfig[] => [
  config,
  { ...config, nodeInterface },
  { ...config, nodeInterface, localNames: true },
]

const hostOf = (
  input: ResolveInput,
  id: HostId,
  nodes: ResolvedNodes & { readonly mayRenewRules: boolean },
): HostFirewallConfig | null => {
  const host = input.view.hosts[id]
  const node = nodes.node[id]
  const before = previousHostOf(input, id)
  if (host?.measured === undefined || node === undefined) return before
  const guarded = guardedInterfacesOf(input, host.measured.value, { iface: node.iface, before })
  const { outside, ...vpn } = externalInterfacesOf(input, host, { ...node, guarded })
  const config = {
    guarded,
    coordinator: coordinatorOn(input, host),
    ...vpn,
    ...externalAccessOf(input, nodes, { id, outside }),
    ...flannelAddressesOf(input, host, node),
    ...flushedOf(input, host, before),
    ...plannedNetworksOf(input, host.measured.value, { id, ip: node.ip, guarded }),
  }
  const forms = ruleFormsOf(config, node.iface)
  const mayRenew = nodes.mayRenewRules && host.online.value
  return forms.find((form) => !mayRenew && hasSameRules(input, form, before)) ?? forms.at(-1) ?? config
}

const previousHostOf = ({ previous }: ResolveInput, id: HostId): HostFirewallConfig | null =>
  previous?.firewall?.hosts[id] ?? null

/**
 * Works out each host's filtered interfaces, which host runs the coordinator, and which non-member machines
 * can test the firewall. An interface that was filtered before stays filtered. Returns null if the spec has
 * no firewall.
 */
export const resolveFirewall = (
  input: ResolveInput,
  nodes: ResolvedNodes,
): { readonly firewall: ResolvedFirewall; readonly why: readonly Message[] } | null => {
  if (firewallOf(input.spec) === undefined) return null
  const hosts: Record<HostId, HostFirewallConfig> = {}
  const why: Message[] = []
  // Rules in an older form are renewed when a person asks, and the test can run.
  const mayRenewRules = input.unasked !== true && canBeProbed(input, nodes)
  for (const id of Object.keys(nodes.roles) as HostId[]) {
    const host = hostOf(input, id, { ...nodes, mayRenewRules })
    if (host === null) continue
    hosts[id] = host
    const name = hostNameOf(input, id)
    why.push(createMessage('firewall.guards', { host: name, interfaces: host.guarded.join(', ') }))
    if (host.outside !== undefined)
      why.push(createMessage('firewall.outside', { host: name, interfaces: host.outside.join(', ') }))
    if (host.plannedNetworks !== undefined) why.push(createMessage('firewall.follows', { host: name }))
    if (host.vpnPort !== undefined)
      why.push(createMessage('firewall.vpn', { host: name, port: host.vpnPort }))
    if (host.coordinator !== null)
      why.push(createMessage('firewall.coordinator', { host: name, port: host.coordinator }))
  }
  return { firewall: { hosts, ...resolveProbers(input, nodes) }, why }
}

/**
 * Returns an approved config with the coordinator's port and the probers as they are now. The coordinator may
 * have been recovered on another host since, and the approved rules would close its port there.
 */
export const withCoordinatorLocation = (
  input: PlannerInput,
  coordinator: CoordinatorAddress,
): ResolvedConfig => {
  const { resolved } = input
  const { firewall, incarnation, artifacts } = resolved
  if (firewall === undefined) return resolved
  const now: ResolveInput = { ...input, coordinator, incarnation, artifacts, previous: resolved }
  const hosts = Object.entries(firewall.hosts).map(([id, before]) => {
    const host = input.view.hosts[id as HostId]
    return [
      id,
      host?.measured === undefined ? before : { ...before, coordinator: coordinatorOn(now, host) },
    ] as const
  })
  const witnesses = firewall.operator === undefined ? adminProbersOf(now, resolved) : firewall.witnesses
  return { ...resolved, firewall: { ...firewall, hosts: Object.fromEntries(hosts), witnesses } }
}
