import { type HostView, formatMessage, type Message, createMessage } from '@drover/protocol'
import { formatAddresses, chooseNodeAddress, type AddressCriteria } from './choose-address.ts'

/** Explains why a host has no suitable node address: it has the wrong IP family, or is in another network. */
export const noAddressMessage = (host: HostView, wanted: AddressCriteria, isDualStack = false): Message => {
  const { network, family } = wanted
  const other = chooseNodeAddress(host, { network, family: family === 6 ? 4 : 6 })
  const has = formatAddresses(host.measured?.value ?? { addresses: [], defaultInterface: null })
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
