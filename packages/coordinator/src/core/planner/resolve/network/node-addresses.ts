import {
  type Address,
  type ClusterSpec,
  createMessage,
  type Finding,
  type HostId,
  type HostMeasurements,
  type HostView,
  isInAny,
  type Message,
  type ResolvedConfig,
} from '@drover/protocol'
import { familyOf, hostSettingsOf, ipFamiliesOf } from '@drover/protocol/spec'
import { finding } from '../../finding.ts'
import { hasFreshInventory } from '../../cluster-state/freshness.ts'
import { adoptedNodeAddressOf, k3sToAdoptOn } from '../../adoption/resolve-adoption.ts'
import { keepsRoleAndAddress } from '../../cluster-state/role-candidate.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import {
  chooseNode,
  completeChoice,
  hasOwnAddressSettings,
  type NodeChoice,
  pinnedAddressesOf,
  type ResolvedNode,
  withSecondAddress,
} from './choose-node.ts'
import { addressesOf, type KeptNode, keptNode } from './kept-node.ts'
import { isSameAddress, rankAddresses } from '../../addresses/choose-address.ts'

/** A host whose address is already decided. */
type Peer = { readonly host: HostView; readonly node: ResolvedNode }

/**
 * Returns the host's address in the same network as a peer. A /32 address, as at Hetzner or on Tailscale,
 * identifies no network, so a shared route or the same interface name also counts.
 */
const addressNear = (own: HostMeasurements, peer: ResolvedNode): Address | undefined => {
  const usable = [...new Set(own.addresses.map(({ iface }) => iface))]
    .flatMap((network) => rankAddresses(own, { network, family: familyOf(peer.ip) }))
    .filter(({ rejection }) => rejection === null)
  const sharedRoutes = (own.routes ?? []).filter((route) => isInAny([route], peer.ip))
  return (
    usable.find(({ ip, prefix }) => isInAny([`${ip}/${String(prefix)}`], peer.ip)) ??
    usable.find(({ ip }) => isInAny(sharedRoutes, ip)) ??
    usable.find(({ iface }) => iface === peer.iface)
  )
}

/** Chooses an address in a peer's network, if the peer doesn't use the interface of its default route. */
const followPeer = (spec: ClusterSpec, host: HostView, peer: Peer): NodeChoice | null => {
  const own = host.measured?.value
  const theirs = peer.host.measured?.value
  if (own === undefined || theirs === undefined || theirs.defaultInterface === peer.node.iface) return null
  const found = addressNear(own, peer.node)
  if (found === undefined || found.iface === own.defaultInterface) return null
  const { ip, iface } = found
  const why = createMessage('address.peer', { host: host.name, ip, iface, peer: peer.host.name })
  return completeChoice(spec, host, { ip, iface, why })
}

type Addresses = {
  readonly node: ResolvedConfig['node']
  readonly why: readonly Message[]
  readonly findings: readonly Finding[]
}

type AddressResult = Partial<KeptNode>

/** The cluster's hosts in the order of the resolved config, and those that are adopted or leaving. */
type NodeHosts = {
  readonly ids: readonly HostId[]
  readonly adopts: ResolvedConfig['adopts']
  readonly leaving: ReadonlySet<HostId>
}

/**
 * An adopted Node keeps its addresses. If the spec lists them, the spec's order applies, because etcd uses
 * the first address.
 */
const adoptedAddress = (input: ResolveInput, { adopts }: NodeHosts, id: HostId): NodeChoice | null => {
  const host = input.view.hosts[id]
  const existing = k3sToAdoptOn(input, adopts, id)
  if (host === undefined || existing === undefined) return null
  const pinned = pinnedAddressesOf(input.spec, host.name)
  const [ip = existing.ip] = pinned.some((one) => isSameAddress(one, existing.ip)) ? pinned : []
  const first = adoptedNodeAddressOf(input, id, { ...existing, ip })
  if (first === null) return null
  const { secondIp } = existing
  return secondIp !== undefined && pinned.length < 2 && ipFamiliesOf(input.spec).length > 1
    ? { node: { ...first, secondIp }, why: null }
    : withSecondAddress(input.spec, host, first)
}

/** The spec no longer describes a leaving host, so nothing about it changes unless it has moved. */
const keptAddress = (input: ResolveInput, { leaving }: NodeHosts, id: HostId): AddressResult | null => {
  const { previous, view } = input
  const node = previous?.node[id]
  const host = view.hosts[id]
  if (previous === null || node === undefined) return null
  if (host === undefined) return { node }
  // A host that went off before k3s was installed offers nothing newer to choose from.
  if (!keepsRoleAndAddress(view, previous, id) && hasFreshInventory(host, input.now)) return null
  const kept = keptNode(input, { ...host, id }, node)
  return leaving.has(id) && kept.why === null ? { node: addressesOf(node) } : kept
}

const freshAddress = (input: ResolveInput, host: HostView, peer?: Peer): NodeChoice => {
  if (!hasFreshInventory(host, input.now))
    return { error: createMessage('finding.no-inventory', { host: host.name }) }
  return (peer && followPeer(input.spec, host, peer)) ?? chooseNode(input.spec, host)
}

/** Returns the address of a host that has one already, or for which the spec says where to find it. */
const decidedAddress = (input: ResolveInput, hosts: NodeHosts, id: HostId): AddressResult | null => {
  const { spec, view } = input
  const host = view.hosts[id]
  const known = adoptedAddress(input, hosts, id) ?? keptAddress(input, hosts, id)
  if (known !== null || host === undefined) return known ?? {}
  return spec.network.node !== undefined || hasOwnAddressSettings(spec, host.name)
    ? freshAddress(input, host)
    : null
}

const withFlannelInterface = (
  { spec }: ResolveInput,
  host: HostView,
  result: AddressResult,
): AddressResult => {
  const { node } = result
  const flannelIface = hostSettingsOf(spec, host.name).interface
  if (node === undefined || flannelIface === undefined || flannelIface === node.iface) return result
  const isAbsent = host.measured?.value.addresses.every(({ iface }) => iface !== flannelIface) === true
  const error = createMessage('finding.interface-absent', { host: host.name, iface: flannelIface })
  return { ...(isAbsent ? { error } : {}), ...result, node: { ...node, flannelIface } }
}

/**
 * Chooses each host's node addresses, with the reason. If the spec doesn't determine a host's address, the
 * choice follows the network of the first host whose address is already decided.
 */
export const resolveNodeAddresses = (input: ResolveInput, hosts: NodeHosts): Addresses => {
  const decided = hosts.ids.map((id) => ({
    id,
    host: input.view.hosts[id],
    result: decidedAddress(input, hosts, id),
  }))
  const [peer] = decided.flatMap(({ host, result }) =>
    host && result?.node ? [{ host, node: result.node }] : [],
  )
  const results = decided.map(({ id, host, result }) => ({
    id,
    ...(host === undefined
      ? result
      : withFlannelInterface(input, host, result ?? freshAddress(input, host, peer))),
  }))
  return {
    node: Object.fromEntries(results.flatMap(({ id, node }) => (node === undefined ? [] : [[id, node]]))),
    why: results.flatMap(({ why }) => why ?? []),
    findings: results.flatMap(({ id, error, warning }) => [
      ...(error === undefined ? [] : [finding('fatal', error, [id])]),
      ...(warning === undefined ? [] : [finding('asks', warning, [id])]),
    ]),
  }
}
