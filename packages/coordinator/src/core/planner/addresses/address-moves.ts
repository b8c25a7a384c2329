// Works out where the members' node addresses have gone. The status, the choice of node addresses, the spec's
// new values and the checks all start from this.
import {
  type Address,
  type ClusterSpec,
  type HostId,
  type HostMeasurements,
  isInAny,
  mergeCidrs,
  type PlannerInput,
  type ResolvedConfig,
} from '@drover/protocol'
import { isNetworkCardName, isVirtualInterfaceName } from '@drover/protocol/net'
import { familyOf } from '@drover/protocol/spec'
import { isPrivateAddress } from '@drover/protocol/summary'
import { hasFreshInventory } from '../cluster-state/freshness.ts'
import { rankAddresses } from './choose-address.ts'

type Networks = Pick<HostMeasurements, 'addresses' | 'defaultInterface' | 'links'>
type Place = { readonly ip: string; readonly iface: string }

type Node = ResolvedConfig['node'][HostId]

export const isSamePlace = (a: Node | undefined, b: Node | undefined): boolean =>
  a?.ip === b?.ip && a?.iface === b?.iface && a?.secondIp === b?.secondIp

export const subnetOf = ({ ip, prefix }: Pick<Address, 'ip' | 'prefix'>): string =>
  mergeCidrs([`${ip}/${String(prefix)}`])[0] ?? ip

/** A /32 or /128 belongs to no network. It may be a virtual IP. */
export const hasSubnet = ({ ip, prefix }: Address): boolean => prefix < (familyOf(ip) === 4 ? 32 : 128)

export const hasInterface = ({ links, addresses }: Networks, name: string): boolean =>
  Object.hasOwn(links ?? {}, name) || addresses.some(({ iface }) => iface === name)

const usableOn = (host: Networks, iface: string, like: string): readonly Address[] =>
  rankAddresses(host, { network: iface, family: familyOf(like) })
    .filter(({ rejection }) => rejection === null)
    .toSorted((a, b) => Number(hasSubnet(b)) - Number(hasSubnet(a)))

/**
 * A renamed interface is recognized by its subnet, or else by having the default route. The other interfaces
 * that the host is known to have had are no candidates.
 */
const onRenamedInterface = (host: Networks, { ip, iface }: Place, known: readonly string[]) => {
  const usable = [...new Set(host.addresses.map((one) => one.iface))]
    .filter((name) => !isVirtualInterfaceName(name) && !known.includes(name))
    .flatMap((name) => usableOn(host, name, ip))
  const inSameSubnet = usable.filter((one) => isInAny([subnetOf(one)], ip))
  if (inSameSubnet.length > 0 || !isNetworkCardName(iface)) return inSameSubnet
  return usable.filter(
    (one) => one.iface === host.defaultInterface && isPrivateAddress(one.ip) === isPrivateAddress(ip),
  )
}

/**
 * Returns the addresses that a member has in place of its node address, best first. That is the same address
 * if only its interface has changed, and none if nothing has.
 */
export const addressesReplacing = (
  host: Networks,
  { node, firewall }: Pick<ResolvedConfig, 'node' | 'firewall'>,
  id: HostId,
): readonly Address[] => {
  const place = node[id]
  if (place === undefined) return []
  const same = host.addresses.filter(({ ip }) => ip === place.ip)
  if (same.length > 0) return same.some(({ iface }) => iface === place.iface) ? [] : same
  return hasInterface(host, place.iface)
    ? usableOn(host, place.iface, place.ip)
    : onRenamedInterface(host, place, firewall?.hosts[id]?.guarded ?? [])
}

/** Whether a member has another address in place of the one that the resolved config gives it. */
export const hasMoved = (
  { resolved, view }: Pick<PlannerInput, 'resolved' | 'view'>,
  id: HostId,
): boolean => {
  const networks = view.hosts[id]?.measured?.value
  const replacing = networks === undefined ? [] : addressesReplacing(networks, resolved, id)
  return replacing.some(({ ip }) => ip !== resolved.node[id]?.ip)
}

/** The change of one of a member's node addresses, or of its interface. */
export type AddressMove = {
  readonly id: HostId
  readonly from: Place
  readonly to: Address
  /** The old subnet. If the firewall hasn't recorded it, it is assumed to be as large as the new one. */
  readonly before: string
  readonly after: string
}

export type MoveInput = Pick<PlannerInput, 'now' | 'view'> & {
  readonly previous: ResolvedConfig
  readonly approved: ClusterSpec
}

const movesOf = ({ previous, approved }: MoveInput, id: HostId, measured: Networks): AddressMove[] => {
  const node = previous.node[id]
  if (node === undefined) return []
  const addresses = measured.addresses.filter(({ ip }) => ip !== approved.vip?.address)
  const networks = { ...measured, addresses }
  const moveFrom = (ip: string, to: Address | undefined): AddressMove[] => {
    if (to === undefined) return []
    const planned = previous.firewall?.hosts[id]?.plannedNetworks ?? []
    const before = planned.find((cidr) => isInAny([cidr], ip)) ?? subnetOf({ ip, prefix: to.prefix })
    return [{ id, from: { ip, iface: node.iface }, to, before, after: subnetOf(to) }]
  }
  const [first] = addressesReplacing(networks, previous, id)
  const { secondIp } = node
  const isSecondKept = secondIp === undefined || addresses.some(({ ip }) => ip === secondIp)
  return [
    ...moveFrom(node.ip, first),
    ...(isSecondKept ? [] : moveFrom(secondIp, usableOn(networks, first?.iface ?? node.iface, secondIp)[0])),
  ]
}

export const findAddressMoves = (input: MoveInput): readonly AddressMove[] =>
  Object.entries(input.view.hosts).flatMap(([id, host]) =>
    host.measured !== undefined && hasFreshInventory(host, input.now)
      ? movesOf(input, id as HostId, host.measured.value)
      : [],
  )
