import { FALLBACK_ROUTE } from '@drover/protocol'
import type { IpLink } from '../linux/ip.ts'

/** The links of CNIs, container engines and hypervisors. */
export const CONTAINER_NAMES =
  /^(?:cni0|flannel[.-].*|cali.*|.*\.cali(?:co)?|tunl0|lxc.*|cilium_.*|kube-.*|nodelocaldns|docker0|docker_gwbridge|br-[0-9a-f]{12}|virbr\d.*|podman\d+)$/
const TUNNEL_NAMES = /^(?:tun|tap|ppp|wg|zt|tailscale|utun|nordlynx)/
const TUNNEL_KINDS: ReadonlySet<string> = new Set([
  'wireguard',
  'tun',
  'ipip',
  'gre',
  'sit',
  'ip6tnl',
  'vti',
  'xfrm',
])

/**
 * Returns true for an interface created for containers, virtual machines or Drover's dummy default route,
 * rather than for the host's own networks.
 */
export const isContainerLink = (link: IpLink): boolean =>
  link.name === FALLBACK_ROUTE.link ||
  CONTAINER_NAMES.test(link.name) ||
  (link.kind === 'veth' && link.master !== null)

/**
 * Returns true for a VPN or other tunnel interface. A spec may name one, but Drover never picks one
 * automatically.
 */
export const isTunnelLink = (link: IpLink): boolean =>
  link.pointToPoint || TUNNEL_NAMES.test(link.name) || (link.kind !== null && TUNNEL_KINDS.has(link.kind))
