import {
  type Finding,
  cidrContains,
  type HostId,
  type HostView,
  parseCidr,
  type Message,
  createMessage,
  type ResolvedConfig,
} from '@drover/protocol'
import { finding } from '../../finding.ts'
import { hasFreshInventory } from '../../cluster-state/freshness.ts'
import { chooseNodeAddress, type AddressCriteria } from './choose-address.ts'
import { adoptedNodeAddressOf, k3sToAdoptOn } from '../../adoption/resolve-adoption.ts'
import { noAddressMessage } from './no-address-message.ts'
import { keepsRoleAndAddress } from '../../cluster-state/role-candidate.ts'
import type { ResolveInput } from '../resolve-input.ts'

type Addresses = {
  readonly node: ResolvedConfig['node']
  readonly why: readonly Message[]
  readonly findings: readonly Finding[]
}
type NodeAddress = ResolvedConfig['node'][HostId]

type AddressResult = {
  readonly nodeAddress: NodeAddress | null
  readonly why: Message | null
  readonly found: Finding | null
}

const failure = (message: Message, id: HostId): AddressResult => ({
  nodeAddress: null,
  why: null,
  found: finding('fatal', message, [id]),
})

const criteriaOf = ({ spec: { network } }: ResolveInput): AddressCriteria => ({
  network: network.node,
  family: parseCidr(network.pods)?.family ?? 4,
})

/**
 * Returns a member's new address if its old address or interface is gone. Null if it hasn't moved or has no
 * suitable address.
 */
const movedTo = (input: ResolveInput, host: HostView, { ip, iface }: NodeAddress): AddressResult | null => {
  if (input.followsAddresses !== true || !hasFreshInventory(host, input.now)) return null
  const same = host.measured?.value.addresses.filter((address) => address.ip === ip) ?? []
  if (same.some((address) => address.iface === iface)) return null
  const now = same[0] ?? chooseNodeAddress(host, criteriaOf(input))
  if (now === null) return null
  const nodeAddress = { ip: now.ip, iface: now.iface }
  return {
    nodeAddress,
    why: createMessage('address.moved', { host: host.name, had: `${ip} on ${iface}`, ...nodeAddress }),
    found: null,
  }
}

/** A member keeps its address while the host has it. Changing the spec to another network is a fatal finding. */
const keptAddress = (input: ResolveInput, id: HostId): AddressResult | null => {
  const { previous, view, spec } = input
  const [nodeAddress, host] = [previous?.node[id], view.hosts[id]]
  if (previous === null || nodeAddress === undefined || !keepsRoleAndAddress(view, previous, id)) return null
  const cidr = parseCidr(spec.network.node ?? '')
  const isElsewhere = cidr !== null && !cidrContains(cidr, nodeAddress.ip)
  const found = isElsewhere
    ? finding('fatal', createMessage('finding.immutable', { field: 'network.node', was: nodeAddress.ip }), [
        id,
      ])
    : null
  return (host === undefined ? null : movedTo(input, host, nodeAddress)) ?? { nodeAddress, why: null, found }
}

const freshAddress = (input: ResolveInput, host: HostView, id: HostId): AddressResult => {
  if (!hasFreshInventory(host, input.now))
    return failure(createMessage('finding.no-inventory', { host: host.name }), id)
  const wanted = criteriaOf(input)
  const chosen = chooseNodeAddress(host, wanted)
  return chosen === null
    ? failure(noAddressMessage(host, wanted), id)
    : { nodeAddress: { ip: chosen.ip, iface: chosen.iface }, why: chosen.why, found: null }
}

/** An adopted Node keeps its address. */
const adoptedAddress = (
  input: ResolveInput,
  adopts: ResolvedConfig['adopts'],
  id: HostId,
): AddressResult | null => {
  const existing = k3sToAdoptOn(input, adopts, id)
  const nodeAddress = existing === undefined ? null : adoptedNodeAddressOf(input, id, existing)
  return nodeAddress === null ? null : { nodeAddress, why: null, found: null }
}

const addressOf = (input: ResolveInput, adopts: ResolvedConfig['adopts'], id: HostId): AddressResult => {
  const host = input.view.hosts[id]
  const found = adoptedAddress(input, adopts, id)
  if (found !== null) return found
  const kept = keptAddress(input, id)
  if (kept !== null) return kept
  return host === undefined ? { nodeAddress: null, why: null, found: null } : freshAddress(input, host, id)
}

/** Chooses each host's node address, with the reason. */
export const resolveNodeAddresses = (
  input: ResolveInput,
  adopts: ResolvedConfig['adopts'],
  ids: readonly HostId[],
): Addresses => {
  const results = ids.map((id) => [id, addressOf(input, adopts, id)] as const)
  return {
    node: Object.fromEntries(
      results.flatMap(([id, { nodeAddress }]) => (nodeAddress === null ? [] : [[id, nodeAddress] as const])),
    ),
    why: results.flatMap(([, { why }]) => (why === null ? [] : [why])),
    findings: results.flatMap(([, { found }]) => (found === null ? [] : [found])),
  }
}
