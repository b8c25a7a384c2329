// What several of Drover's programs need to know about a host's interfaces and networks.
export {
  firewallReasonOf,
  HARMLESS_LISTENERS,
  hasPublicAddress,
  type HostExposure,
  needsWireguard,
} from './exposure.ts'
export {
  isNetworkCardName,
  isVirtualInterfaceName,
  VIRTUAL_INTERFACE_KINDS,
  VIRTUAL_INTERFACE_PREFIXES,
} from './interfaces.ts'
export { coversNetworks } from './merge-cidrs.ts'
export { sortNodeAddresses } from './node-address.ts'
