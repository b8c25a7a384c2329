import {
  type Address,
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  isInAny,
  type Message,
  type ResolvedConfig,
} from '@drover/protocol'
import { cidrsIn, familyOf, ipFamiliesOf } from '@drover/protocol/spec'
import { hasFreshInventory } from '../../cluster-state/freshness.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import {
  chooseNode,
  hasOwnAddressSettings,
  type NodeChoice,
  pinnedAddressesOf,
  type ResolvedNode,
  withSecondAddress,
} from './choose-node.ts'
import { addressesReplacing, hasInterface, subnetOf } from '../../addresses/address-moves.ts'
import { finding } from '../../finding.ts'
import { isSameAddress } from '../../addresses/choose-address.ts'

/**
 * A member's addresses. If `error` or `warning` is set, `node` has the member's previous addresses. The
 * warning says why it can't move, although it has lost them.
 */
export type KeptNode = {
  readonly node: ResolvedNode
  readonly why: Message | null
  readonly error?: Message
  readonly warning?: Message
}

type Member = HostView & { readonly id: HostId }

const mayMove = (input: ResolveInput, host: HostView): boolean =>
  (input.followsAddresses ?? input.isRestore) === true && hasFreshInventory(host, input.now)

const interfacesWith = ({ measured }: HostView, ip: string): readonly string[] =>
  (measured?.value.addresses ?? []).filter((address) => address.ip === ip).map(({ iface }) => iface)

/** False if the spec says that the node address is elsewhere. */
const fitsSpec = (
  { spec, unasked }: ResolveInput,
  host: HostView,
  move: { from: ResolvedNode; to: Address },
) => {
  const { from, to } = move
  const named = spec.network.node
  if (hasOwnAddressSettings(spec, host.name)) return false
  const cidrs = cidrsIn(named)
  if (cidrs.length > 0) return isInAny(cidrs, to.ip)
  if (named === undefined || to.iface === named) return true
  // The interface that the spec names may have been renamed. In another subnet, that is only a guess.
  const isSameLink = to.iface === from.iface || isInAny([subnetOf(to)], from.ip)
  return host.measured !== undefined && !hasInterface(host.measured.value, named) && (isSameLink || !unasked)
}

/** Returns a member's new addresses if its old address or interface is gone, and otherwise null. */
const movedTo = (input: ResolveInput, host: Member, from: ResolvedNode): NodeChoice | null => {
  const { spec, previous } = input
  if (previous === null || host.measured === undefined || !mayMove(input, host)) return null
  if (interfacesWith(host, from.ip).includes(from.iface)) return null
  const replacing = addressesReplacing(host.measured.value, previous, host.id)
  // Only a person moves a host to another of its interfaces.
  if (replacing.length === 0 && input.unasked === true) return null
  const next = replacing.find((to) => to.ip === from.ip || fitsSpec(input, host, { from, to }))
  const choice =
    next === undefined
      ? chooseNode(spec, host)
      : withSecondAddress(spec, host, { ip: next.ip, iface: next.iface })
  if ('error' in choice) return choice
  const { node } = choice
  const args = { host: host.name, had: `${from.ip} on ${from.iface}`, ip: node.ip, iface: node.iface }
  return { node, why: createMessage('address.moved', args) }
}

/** etcd doesn't know the second address, so it may change with a restart of k3s. */
const withCurrentSecondAddress = (input: ResolveInput, host: HostView, before: ResolvedNode): NodeChoice => {
  const { ip, iface, secondIp } = before
  const pinned = pinnedAddressesOf(input.spec, host.name).find((one) => familyOf(one) !== familyOf(ip))
  const isWanted = (second: string): boolean =>
    pinned === undefined ? ipFamiliesOf(input.spec).length > 1 : isSameAddress(pinned, second)
  const choice = withSecondAddress(input.spec, host, { ip, iface })
  if (secondIp === undefined || !isWanted(secondIp)) return choice
  const isGone = mayMove(input, host) && interfacesWith(host, secondIp).length === 0
  return isGone && 'node' in choice ? choice : { node: before, why: null }
}

const isOutsideNetwork = ({ spec }: ResolveInput, host: string, { ip }: ResolvedNode): boolean => {
  const cidrs = cidrsIn(spec.network.node).filter((cidr) => familyOf(cidr) === familyOf(ip))
  return cidrs.length > 0 && !hasOwnAddressSettings(spec, host) && !isInAny(cidrs, ip)
}

/**
 * Refuses a new `network.node` while all members are off and none is known to be in it. Otherwise a wrong
 * value would be approved, and no host could be moved afterwards.
 */
export const checkNodeNetwork = (input: ResolveInput, { node }: ResolvedConfig): readonly Finding[] => {
  const { spec, approved, view } = input
  const network = spec.network.node
  if (approved === undefined || network === undefined || network === approved.network.node) return []
  const members = Object.entries(node).map(([id, place]) => ({ host: view.hosts[id as HostId], place }))
  const isUnconfirmed = members.every(
    ({ host, place }) => host?.online.value === false && isOutsideNetwork(input, host.name, place),
  )
  return members.length > 0 && isUnconfirmed
    ? [finding('fatal', createMessage('finding.network-unconfirmed', { cluster: spec.cluster, network }))]
    : []
}

const rechoose = (input: ResolveInput, host: HostView, before: ResolvedNode): NodeChoice => {
  const { ip } = before
  // A host that is off while its cluster moves gets its new address when it is back.
  if (host.online.value && isOutsideNetwork(input, host.name, before))
    return { error: createMessage('finding.immutable', { field: 'network.node', was: ip }) }
  const pinned = pinnedAddressesOf(input.spec, host.name).find((one) => familyOf(one) === familyOf(ip))
  if (pinned === undefined || isSameAddress(pinned, ip)) return withCurrentSecondAddress(input, host, before)
  const { k3s } = host.own
  const choice = chooseNode(input.spec, host)
  return 'node' in choice && k3s?.role === 'server' && k3s.wasActive
    ? { error: createMessage('finding.server-address', { host: host.name, ip, wanted: pinned }) }
    : choice
}

/** Leaves out the fields that are resolved anew for each plan. */
export const addressesOf = ({ ip, iface, secondIp }: ResolvedNode): ResolvedNode => ({
  ip,
  iface,
  ...(secondIp === undefined ? {} : { secondIp }),
})

/**
 * A member keeps its addresses as long as the host has them, unless it is an agent and the spec gives it
 * different addresses.
 */
export const keptNode = (input: ResolveInput, host: Member, previous: ResolvedNode): KeptNode => {
  const before = addressesOf(previous)
  const moved = movedTo(input, host, before)
  if (moved !== null && 'node' in moved) return moved
  const choice = rechoose(input, host, before)
  if ('error' in choice) return { node: before, why: null, error: choice.error }
  return moved === null ? choice : { ...choice, warning: moved.error }
}
