import { createMessage, type HostView, isInAny, type Message } from '@drover/protocol'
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
import { isSameAddress } from './choose-address.ts'

/** A member's addresses. If `error` is set, `node` has the member's previous addresses. */
export type KeptNode = { readonly node: ResolvedNode; readonly why: Message | null; readonly error?: Message }

const mayMove = (input: ResolveInput, host: HostView): boolean =>
  (input.followsAddresses ?? input.isRestore) === true && hasFreshInventory(host, input.now)

const interfacesWith = ({ measured }: HostView, ip: string): readonly string[] =>
  (measured?.value.addresses ?? []).filter((address) => address.ip === ip).map(({ iface }) => iface)

/**
 * Returns a member's new addresses if its old address or interface is gone. Null if it hasn't moved or has no
 * suitable address.
 */
const movedTo = (input: ResolveInput, host: HostView, { ip, iface }: ResolvedNode): KeptNode | null => {
  const [first, ...others] = interfacesWith(host, ip)
  if (!mayMove(input, host) || [first, ...others].includes(iface)) return null
  const choice =
    first === undefined
      ? chooseNode(input.spec, host)
      : withSecondAddress(input.spec, host, { ip, iface: first })
  if ('error' in choice) return null
  const { node } = choice
  const args = { host: host.name, had: `${ip} on ${iface}`, ip: node.ip, iface: node.iface }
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
export const keptNode = (input: ResolveInput, host: HostView, previous: ResolvedNode): KeptNode => {
  const before = addressesOf(previous)
  const choice = movedTo(input, host, before) ?? rechoose(input, host, before)
  return 'node' in choice ? choice : { node: before, why: null, error: choice.error }
}
