// What the coordinator and the Drover agent both need to know about a host's interfaces and networks.
export {
  isNetworkCardName,
  isVirtualInterfaceName,
  VIRTUAL_INTERFACE_KINDS,
  VIRTUAL_INTERFACE_PREFIXES,
} from './interfaces.ts'
export { coversNetworks } from './merge-cidrs.ts'
