import { type HostView, formatMessage, type Message, createMessage } from '@drover/protocol'
import { formatAddresses, chooseNodeAddress, type AddressCriteria } from './choose-address.ts'

/** Explains why a host has no suitable node address: it has the wrong IP family, or is in another network. */
export const noAddressMessage = (host: HostView, { network, family }: AddressCriteria): Message => {
  const isIpv6 = family === 6
  if (chooseNodeAddress(host, { network, family: isIpv6 ? 4 : 6 }) !== null)
    return createMessage(isIpv6 ? 'finding.only-ipv4' : 'finding.only-ipv6', { host: host.name })
  const iface = host.measured?.value.defaultInterface ?? null
  const byRoute =
    iface === null ? createMessage('network.no-default') : createMessage('network.default', { iface })
  const has = formatAddresses(host.measured?.value ?? { addresses: [], defaultInterface: null })
  return createMessage('finding.no-address', {
    host: host.name,
    network: network ?? formatMessage(byRoute),
    has,
  })
}
