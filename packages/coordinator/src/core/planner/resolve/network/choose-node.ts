import {
  type ClusterSpec,
  createMessage,
  formatMessage,
  type HostId,
  type HostView,
  type Message,
  type ResolvedConfig,
} from '@drover/protocol'
import { addressesIn, cidrsIn, familyOf, hostSettingsOf, ipFamiliesOf } from '@drover/protocol/spec'
import {
  type AddressCriteria,
  chooseNodeAddress,
  type ChosenAddress,
  formatAddresses,
  isSameAddress,
  NO_NETWORKS,
  rankAddresses,
} from '../../addresses/choose-address.ts'

/** Explains why a host has no suitable node address: it has the wrong IP family, or is in another network. */
const noAddressMessage = (host: HostView, wanted: AddressCriteria, isDualStack = false): Message => {
  const { network, family } = wanted
  const other = chooseNodeAddress(host, { network, family: family === 6 ? 4 : 6 })
  const has = formatAddresses(host.measured?.value ?? NO_NETWORKS)
  if (other === null) return outsideNetworkMessage(host, network, has)
  return isDualStack
    ? createMessage('finding.second-address', { host: host.name, family, where: other.iface, has })
    : createMessage(family === 6 ? 'finding.only-ipv4' : 'finding.only-ipv6', { host: host.name })
}

const outsideNetworkMessage = (host: HostView, network: string | undefined, has: string): Message => {
  const iface = host.measured?.value.defaultInterface ?? null
  const byRoute =
    iface === null ? createMessage('network.no-default') : createMessage('network.default', { iface })
  return createMessage('finding.no-address', {
    host: host.name,
    network: network ?? formatMessage(byRoute),
    has,
  })
}

export type ResolvedNode = ResolvedConfig['node'][HostId]

/** A host's addresses with the reason for them, or why it has none that fit. */
export type NodeChoice =
  | { readonly node: ResolvedNode; readonly why: Message | null }
  | { readonly error: Message }

/** The addresses in `nodes.NAME.address`. */
export const pinnedAddressesOf = (spec: ClusterSpec, host: string): readonly string[] =>
  addressesIn(hostSettingsOf(spec, host).address)

/** True if the host's own settings replace `network.node`. */
export const hasOwnAddressSettings = (spec: ClusterSpec, host: string): boolean => {
  const { address, interface: iface } = hostSettingsOf(spec, host)
  return address !== undefined || iface !== undefined
}

const findOnHost = ({ measured }: HostView, ip: string): Omit<ChosenAddress, 'why'> | undefined =>
  measured?.value.addresses.find((address) => isSameAddress(address.ip, ip))

const notOnHost = (host: HostView, ip: string): NodeChoice => ({
  error: createMessage('finding.address-absent', {
    host: host.name,
    ip,
    has: formatAddresses(host.measured?.value ?? NO_NETWORKS),
  }),
})

/** Flannel needs both families on one interface, so that is where the second address comes from. */
const chooseSecondAddress = (spec: ClusterSpec, host: HostView, first: ResolvedNode): NodeChoice => {
  const family = familyOf(first.ip) === 4 ? 6 : 4
  const cidrs = hasOwnAddressSettings(spec, host.name) ? [] : cidrsIn(spec.network.node)
  const network = cidrs.find((cidr) => familyOf(cidr) === family)
  const networks = host.measured?.value ?? NO_NETWORKS
  const found = rankAddresses(networks, { network: network ?? first.iface, family }).find(
    ({ iface, rejection }) => rejection === null && iface === first.iface,
  )
  if (found !== undefined) return { node: { ...first, secondIp: found.ip }, why: null }
  const where = network === undefined ? first.iface : `${first.iface} in ${network}`
  const args = { host: host.name, family, where, has: formatAddresses(networks) }
  return { error: createMessage('finding.second-address', args) }
}

/** Adds the address of the other family: the one in the spec, or else any if the cluster is dual-stack. */
export const withSecondAddress = (spec: ClusterSpec, host: HostView, first: ResolvedNode): NodeChoice => {
  const pinned = pinnedAddressesOf(spec, host.name).find((ip) => familyOf(ip) !== familyOf(first.ip))
  if (pinned === undefined)
    return ipFamiliesOf(spec).length > 1 ? chooseSecondAddress(spec, host, first) : { node: first, why: null }
  const found = findOnHost(host, pinned)
  return found === undefined ? notOnHost(host, pinned) : { node: { ...first, secondIp: found.ip }, why: null }
}

/** Completes a choice that began with either family, and puts the cluster's primary family first. */
export const completeChoice = (
  spec: ClusterSpec,
  host: HostView,
  { ip, iface, why }: ChosenAddress,
): NodeChoice => {
  const choice = withSecondAddress(spec, host, { ip, iface })
  if ('error' in choice) return choice
  const { node } = choice
  const second = findOnHost(host, node.secondIp ?? ip)
  if (second === undefined || familyOf(ip) === ipFamiliesOf(spec)[0]) return { node, why }
  const primary = { ip: second.ip, iface: second.iface }
  return {
    node: { ...primary, secondIp: ip },
    why: createMessage('address.paired', { host: host.name, ...primary, other: ip }),
  }
}

const criteriaOf = (spec: ClusterSpec, host: string): AddressCriteria => {
  const [family = 4] = ipFamiliesOf(spec)
  const own = hostSettingsOf(spec, host).interface
  const cidrs = own === undefined ? cidrsIn(spec.network.node) : []
  const cidr = cidrs.find((one) => familyOf(one) === family) ?? cidrs[0]
  return cidr === undefined
    ? { network: own ?? spec.network.node, family }
    : { network: cidr, family: familyOf(cidr) }
}

const choosePinned = (spec: ClusterSpec, host: HostView, pinned: string): NodeChoice => {
  const found = findOnHost(host, pinned)
  if (found === undefined) return notOnHost(host, pinned)
  const address = { ip: found.ip, iface: found.iface }
  const why = createMessage('address.pinned', { host: host.name, ...address, field: 'address' })
  return completeChoice(spec, host, { ...address, why })
}

/** Chooses a host's node addresses by its own settings, or else by `network.node` or its default route. */
export const chooseNode = (spec: ClusterSpec, host: HostView): NodeChoice => {
  const [pinned] = pinnedAddressesOf(spec, host.name)
  if (pinned !== undefined) return choosePinned(spec, host, pinned)
  const wanted = criteriaOf(spec, host.name)
  const chosen = chooseNodeAddress(host, wanted)
  if (chosen === null) return { error: noAddressMessage(host, wanted, ipFamiliesOf(spec).length > 1) }
  const { ip, iface } = chosen
  const why = hasOwnAddressSettings(spec, host.name)
    ? createMessage('address.pinned', { host: host.name, ip, iface, field: 'interface' })
    : chosen.why
  return completeChoice(spec, host, { ip, iface, why })
}
