import { type Cidr, formatIpAddress, K3S_LAYOUT, parseCidr } from '@drover/protocol'
import {
  type CheckResult,
  failed,
  type K3sCheck,
  type K3sContext,
  notApplicable,
  PASSED,
  worstOf,
} from '../check.ts'
import { type KubeNode, NodeListSchema } from '../kube-objects.ts'
import {
  checkFlannelOnHost,
  flannelPartMissing,
  type PodNetwork,
  readPodNetworks,
  readRouteTest,
  type Tunnel,
} from './flannel.ts'
import { isNodeReady } from './node.ts'
import { absolutePath } from '../../host/path.ts'
import type { HostReader } from '../../host/host.ts'
import { CONTAINERD_CONFIG } from '../../host/read/flannel.ts'

/** k3s links its CNI plugins here only when it unpacks a release, so a restart doesn't restore them. */
const PLUGIN_FOLDER = `${K3S_LAYOUT.data}/data/cni`
const PLUGINS = ['bandwidth', 'bridge', 'flannel', 'host-local', 'loopback', 'portmap']

const RESERVATIONS = absolutePath('/var/lib/cni/networks/cbr0')

const checkPlugins = async ({ files }: HostReader): Promise<CheckResult | null> => {
  const present = (await files.list(absolutePath(PLUGIN_FOLDER))) ?? []
  const missing = PLUGINS.filter((name) => !present.includes(name))
  if (missing.length === 0) return null
  const isUsed = (await files.text(CONTAINERD_CONFIG))?.includes(`"${PLUGIN_FOLDER}"`) === true
  return isUsed ? failed('CNIPluginMissing', { subject: missing.join(' ') }) : null
}

/**
 * True if the host has both IP reservations and CNI network namespaces. Neither is proof alone: reservations
 * can outlast a reboot, and the namespaces may belong to another container runtime.
 */
const hasPods = async ({ files }: HostReader): Promise<boolean> =>
  ((await files.list(RESERVATIONS)) ?? []).some((name) => /^[\d.]+$|:/.test(name)) &&
  ((await files.list(absolutePath('/run/netns'))) ?? []).some((name) => name.startsWith('cni-'))

/** The first pod of a host creates the bridge. */
const checkBridge = async (host: HostReader): Promise<CheckResult | null> => {
  const flags = await host.files.text(absolutePath('/sys/class/net/cni0/flags'))
  if (Number(flags) % 2 === 1 || !(await hasPods(host))) return null
  return failed(flags === null ? 'PodBridgeMissing' : 'PodBridgeDown', { graceMs: 10_000 })
}

/** Returns what keeps this host's pods from being attached to flannel's network, or null. */
const checkCni = async (host: HostReader): Promise<CheckResult | null> =>
  (await checkPlugins(host)) ?? checkBridge(host)

/**
 * Every host tests its paths to the same few Nodes. That finds a fault on any host, because a test needs both
 * directions, and its cost doesn't depend on the size of the cluster.
 */
const NODES_PATH = '/api/v1/nodes?limit=6'
const PEERS_CACHE_MS = 120_000

/** Nothing listens on the discard port, so the peer's kernel answers and no program logs the connection. */
const DISCARD_PORT = 9
const KUBELET_PORT = 10_250

/** Kubernetes takes up to a minute to notice that a Node is down. */
const NODE_DOWN_MS = 75_000

/** `ips` starts with the addresses that flannel sends to, which are external with `flannel-external-ip`. */
type Peer = { readonly name: string; readonly ips: readonly string[]; readonly subnets: readonly Cidr[] }

const toPeer = ({ metadata, spec, status }: KubeNode): Peer => ({
  name: metadata.name,
  ips: [
    ...['public-ip', 'public-ipv6'].flatMap(
      (key) => metadata.annotations[`flannel.alpha.coreos.com/${key}`] ?? [],
    ),
    ...status.addresses.flatMap(({ type, address }) => (type === 'InternalIP' ? [address] : [])),
  ],
  subnets: spec.podCIDRs.flatMap((cidr) => parseCidr(cidr) ?? []),
})

const listPeers = async ({ api, nodeName }: K3sContext): Promise<readonly Peer[]> =>
  ((await api.get(NODES_PATH, NodeListSchema))?.items ?? [])
    .filter((node) => node.metadata.name !== nodeName && isNodeReady(node))
    .filter(({ metadata }) => 'flannel.alpha.coreos.com/backend-type' in metadata.annotations)
    .map(toPeer)

/** `family` is a suffix for messages, which names the IP family if the cluster has two. */
type Path = { readonly peer: Peer; readonly subnet: Cidr; readonly tunnel: Tunnel; readonly family: string }

const SMALL_PACKET_BYTES = 100

/**
 * Checks that packets of the tunnel's full size reach a peer. If they don't, it finds the largest size that
 * does.
 */
const checkPacketSize = async (
  { host, probes }: K3sContext,
  { peer, tunnel, family }: Path,
  ip: string,
): Promise<CheckResult> => {
  const mtu = Number(await host.files.text(absolutePath(`/sys/class/net/${tunnel.link}/mtu`)))
  const passes = (bytes: number): Promise<boolean> => probes.reaches({ ip, port: DISCARD_PORT }, bytes)
  // If small packets get no answer either, the peer filters its refusals and nothing can be measured.
  if (!(mtu > SMALL_PACKET_BYTES) || (await passes(mtu)) || !(await passes(SMALL_PACKET_BYTES))) return PASSED
  let largest = SMALL_PACKET_BYTES
  let lost = mtu
  while (lost - largest > 1) {
    const bytes = Math.floor((largest + lost) / 2)
    if (await passes(bytes)) largest = bytes
    else lost = bytes
  }
  if (await passes(mtu)) return PASSED
  const subject = `${peer.name}${family}: ${String(largest)} bytes pass, and pods send ${String(mtu)}`
  return failed('PodNetworkMtu', { subject })
}

/**
 * Connects to a peer's address in the pod network: its subnet's first address is on the tunnel interface, and
 * the second on cni0. A refusal is an answer too.
 */
const checkTunnel = async (context: K3sContext, path: Path): Promise<CheckResult> => {
  const { probes } = context
  const { peer, subnet, tunnel, family } = path
  const addressAt = (offset: bigint): string => formatIpAddress(subnet.family, subnet.base + offset)
  const answers = async (address: string, to: number): Promise<boolean> =>
    ['open', 'refused'].includes((await probes.dial({ ip: address, port: to })).outcome)
  if (await answers(addressAt(0n), DISCARD_PORT)) return checkPacketSize(context, path, addressAt(0n))
  const ip = peer.ips.find((one) => one.includes(':') === (subnet.family === 6)) ?? peer.ips[0] ?? ''
  const [direct, ...retries] = await Promise.all([
    probes.dial({ ip, port: KUBELET_PORT }),
    answers(addressAt(0n), KUBELET_PORT),
    answers(addressAt(1n), KUBELET_PORT),
  ])
  // A peer whose kubelet doesn't listen is starting or stopped, and reports that itself.
  if (retries.includes(true) || direct.outcome === 'refused') return PASSED
  if (direct.outcome !== 'open') {
    const evidence = `neither ${ip} nor ${addressAt(0n)} answers`
    return failed('PeerUnreachable', { subject: `${peer.name}${family}`, evidence, graceMs: NODE_DOWN_MS })
  }
  return failed('PodNetworkBlocked', {
    subject: `${peer.name} over ${String(tunnel.port)}/udp${family}`,
    evidence: `${peer.name} answers at ${ip}, but not at ${addressAt(0n)} in the pod network`,
    graceMs: 10_000,
  })
}

/** With `host-gw` only the routes are checked, because a host needn't have an address in the pod network. */
const checkPeers = async (
  context: K3sContext,
  network: PodNetwork,
  { peers, isDual }: { readonly peers: readonly Peer[]; readonly isDual: boolean },
): Promise<CheckResult> => {
  const suffix = isDual ? ` (IPv${String(network.family)})` : ''
  const hasRoute = await readRouteTest(context.host, network)
  const checkPeer = async (peer: Peer): Promise<CheckResult> => {
    const subnet = peer.subnets.find(({ family }) => family === network.family)
    if (subnet === undefined) return PASSED
    if (!hasRoute(subnet)) return flannelPartMissing(`the route to the pods of ${peer.name}${suffix}`)
    return network.tunnel === null
      ? PASSED
      : checkTunnel(context, { peer, subnet, tunnel: network.tunnel, family: suffix })
  }
  return worstOf(await Promise.all(peers.map(checkPeer)))
}

/** Checks what flannel needs on this host, and that it carries traffic to other hosts and back. */
export const createPodNetworkCheck = (): K3sCheck => {
  let cached: { readonly at: number; readonly peers: readonly Peer[] } | null = null
  return async (context) => {
    const networks = await readPodNetworks(context.host)
    if (networks === null) return notApplicable('k3s runs without flannel')
    const local = (await checkFlannelOnHost(context.host, networks)) ?? (await checkCni(context.host))
    if (local !== null) return local
    const listed =
      cached !== null && context.now - cached.at < PEERS_CACHE_MS
        ? cached
        : { at: context.now, peers: await listPeers(context) }
    cached = null
    if (listed.peers.length === 0) return notApplicable('no other Ready Node runs flannel')
    const of = { peers: listed.peers, isDual: networks.length > 1 }
    const result = worstOf(await Promise.all(networks.map((one) => checkPeers(context, one, of))))
    // After a miss the list is read again, because the peer may have left or stopped being Ready.
    if (result.status === 'passed') cached = listed
    return result
  }
}
