import { type Cidr, cidrsOverlap, parseCidr } from '@drover/protocol'
import { parseFlannelPodCidrs } from '../../core/k3s/flannel.ts'
import { parseProcRoute, parseProcRoute6 } from '../../core/linux/proc.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import {
  FLANNEL_NET_CONF,
  FLANNEL_SUBNET_ENV,
  isFlannelOff,
  readFlannelBackend,
} from '../../host/read/flannel.ts'
import { type CheckResult, failed } from '../check.ts'
import { KUBELET_KUBECONFIG } from '../../host/read/kubelet.ts'
import { sysctlPath } from '../../core/linux/sysctl.ts'

/** The interface that carries a backend's traffic, and the UDP port between hosts. */
export type Tunnel = { readonly link: string; readonly port: number }

const TUNNELS: Readonly<Record<string, Readonly<Record<Cidr['family'], Tunnel>>>> = {
  vxlan: { 4: { link: 'flannel.1', port: 8472 }, 6: { link: 'flannel-v6.1', port: 8472 } },
  wireguard: { 4: { link: 'flannel-wg', port: 51_820 }, 6: { link: 'flannel-wg-v6', port: 51_821 } },
}

const SYSCTLS = {
  4: { forwarding: 'net.ipv4.ip_forward', bridge: 'net.bridge.bridge-nf-call-iptables' },
  6: { forwarding: 'net.ipv6.conf.all.forwarding', bridge: 'net.bridge.bridge-nf-call-ip6tables' },
} as const

/** The pod network of one address family. `host-gw` has no tunnel. */
export type PodNetwork = { readonly family: Cidr['family']; readonly tunnel: Tunnel | null }

/** Flannel starts some seconds after k3s is up. */
const START_MS = 20_000

export const flannelPartMissing = (subject: string): CheckResult =>
  failed('FlannelInterfaceMissing', { subject, graceMs: START_MS })

/**
 * Returns flannel's networks, or null if k3s runs without flannel. k3s writes net-conf.json after the
 * kubeconfig at each start, so an older net-conf.json is left over from before `flannel-backend: none`.
 * subnet.env isn't proof, because a flannel or Canal that the user installed writes it too, and restarting
 * k3s wouldn't repair those.
 */
export const readPodNetworks = async (host: HostReader): Promise<readonly PodNetwork[] | null> => {
  if (await isFlannelOff(host)) return null
  const { files } = host
  const [conf, kubeconfig] = await Promise.all([files.stat(FLANNEL_NET_CONF), files.stat(KUBELET_KUBECONFIG)])
  const subnets = await files.text(FLANNEL_SUBNET_ENV)
  if (conf === null ? subnets === null : conf.modifiedMs < (kubeconfig?.modifiedMs ?? 0) - 60_000) return null
  const backend = conf === null ? 'vxlan' : await readFlannelBackend(host)
  return parseFlannelPodCidrs(subnets ?? '').map(({ family }) => ({
    family,
    tunnel: TUNNELS[backend ?? '']?.[family] ?? null,
  }))
}

const checkNetworkOnHost = async (
  { files }: HostReader,
  { family, tunnel }: PodNetwork,
): Promise<CheckResult | null> => {
  const read = async (name: string): Promise<string | undefined> =>
    (await files.text(absolutePath(sysctlPath(name))))?.trim()
  const { forwarding, bridge } = SYSCTLS[family]
  if ((await read(forwarding)) === '0')
    return failed('IPForwardingDisabled', { subject: forwarding, evidence: `${forwarding} = 0` })
  const filter = await read(bridge)
  if (filter !== '1') {
    const evidence = filter === undefined ? "the module br_netfilter isn't loaded" : `${bridge} = ${filter}`
    return failed('BridgeNetfilterDisabled', { subject: bridge, evidence })
  }
  if (tunnel === null) return null
  const flags = await files.text(absolutePath(`/sys/class/net/${tunnel.link}/flags`))
  const isUp = Number(flags) % 2 === 1
  return isUp ? null : flannelPartMissing(`the interface ${tunnel.link}`)
}

/** Returns what flannel lacks on this host, or null. */
export const checkFlannelOnHost = async (
  host: HostReader,
  networks: readonly PodNetwork[],
): Promise<CheckResult | null> => {
  if (networks.length === 0) return flannelPartMissing(FLANNEL_SUBNET_ENV)
  const results = await Promise.all(networks.map((network) => checkNetworkOnHost(host, network)))
  return results.find((result) => result !== null) ?? null
}

/** Reads the routes, and returns a test of whether one other than the default leads to a subnet. */
export const readRouteTest = async (
  { files }: HostReader,
  { family, tunnel }: PodNetwork,
): Promise<(subnet: Cidr) => boolean> => {
  const text =
    (await files.text(absolutePath(family === 4 ? '/proc/net/route' : '/proc/net/ipv6_route'))) ?? ''
  const isUsable = ({ iface }: { readonly iface: string }): boolean =>
    tunnel === null || iface === tunnel.link
  if (family === 4) {
    const routes = parseProcRoute(text).filter((route) => route.mask !== 0 && isUsable(route))
    return (subnet) => routes.some(({ base, mask }) => (subnet.base & BigInt(mask)) === BigInt(base))
  }
  const routes = parseProcRoute6(text).flatMap((route) =>
    isUsable(route) ? (parseCidr(route.to) ?? []) : [],
  )
  return (subnet) => routes.some((route) => route.prefix > 0 && cidrsOverlap(route, subnet))
}
