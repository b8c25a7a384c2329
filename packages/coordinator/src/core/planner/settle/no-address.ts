import { type HostView, render, type Said, say } from '@drover/protocol'
import { addressesText, chooseAddress, type Wanted } from './address.ts'

/** Explains why a host has no suitable node address: it has the wrong IP family, or is in another network. */
export const noAddress = (host: HostView, { network, family }: Wanted): Said => {
  const isSix = family === 6
  if (chooseAddress(host, { network, family: isSix ? 4 : 6 }) !== null)
    return say(isSix ? 'finding.only-ipv4' : 'finding.only-ipv6', { host: host.name })
  const iface = host.measured?.value.defaultInterface ?? null
  const byRoute = iface === null ? say('network.no-default') : say('network.default', { iface })
  const has = addressesText(host.measured?.value ?? { addresses: [], defaultInterface: null })
  return say('finding.no-address', { host: host.name, network: network ?? render(byRoute), has })
}
