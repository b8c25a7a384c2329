import { type ToAgentBody, type ToCoordinatorBody, cidrContains, parseCidr } from '@drover/protocol'
import pMap from 'p-map'
import { measureNetworkPath, type SourceAddress } from './measure-path.ts'
import { createProbeResponders, type ListenEndpoint, type ProbeResponders } from './responders.ts'

/** What the host-to-host network tests need to know about this host. */
export type HostNetworkInfo = {
  /** Each address with its interface. */
  readonly addresses: () => Promise<readonly (SourceAddress & { readonly iface: string })[]>
  readonly hasTunnel: () => Promise<boolean>
  /** True if k3s has ever been started here. Its ports are then reserved for it, even between restarts. */
  readonly hasK3s: () => Promise<boolean>
  readonly openTcpPorts: () => Promise<ReadonlySet<number>>
  /** The addresses of this host's ready pods. */
  readonly podAddresses: () => Promise<readonly string[]>
  /** Path MTUs that the kernel has learned from routers, by destination address. */
  readonly learnedMtus: () => Promise<ReadonlyMap<string, number>>
}

/** Sends network path probes, and responds to those of other hosts. */
export type PathProber = {
  /**
   * Opens ports for other hosts to probe. `isIdle` is true if no step is queued or running; otherwise k3s's
   * ports aren't bound, because a step might start k3s.
   */
  readonly listen: (
    request: ToAgentBody<'paths.listen'>,
    isIdle: boolean,
  ) => Promise<ToCoordinatorBody<'paths.listening'>>
  readonly probe: (request: ToAgentBody<'paths.probe'>) => Promise<ToCoordinatorBody<'paths.probed'>>
  /** Releases the ports it listens on. */
  readonly close: () => void
}

const PROBE_CONCURRENCY = 16

/**
 * Returns this host's address in the pod network, from flannel's tunnel interface or else the cni0 bridge.
 * cni0 only has an address once a pod exists.
 */
const overlayAddress = async (
  host: HostNetworkInfo,
  isInPods: (ip: string) => boolean,
): Promise<string | null> => {
  const own = (await host.addresses()).filter(({ ip }) => isInPods(ip))
  return (
    (own.find(({ iface }) => iface.startsWith('flannel')) ?? own.find(({ iface }) => iface === 'cni0'))?.ip ??
    null
  )
}

type Listener = { readonly host: HostNetworkInfo; readonly responders: ProbeResponders }

const listen = async (
  { host, responders }: Listener,
  { id, key, ip, ports, pods, forMs }: ToAgentBody<'paths.listen'>,
  isIdle: boolean,
): Promise<ToCoordinatorBody<'paths.listening'>> => {
  const isBeginning = forMs > 0
  if (isBeginning) responders.admit(key, forMs)
  const network = parseCidr(pods)
  const isInPods = (one: string): boolean => network !== null && cidrContains(network, one)
  const respondAt = (endpoint: ListenEndpoint, mayOpen: boolean): Promise<number | null> =>
    isBeginning && mayOpen ? responders.open(endpoint) : responders.portFor(key, endpoint)
  const isFree = isIdle && !(await host.hasK3s())
  const own = await Promise.all(ports.map((port) => respondAt({ ...port, ip }, isFree)))
  const [open, inner] = await Promise.all([host.openTcpPorts(), overlayAddress(host, isInPods)])
  const innerPort = inner === null ? null : await respondAt({ proto: 'udp', ip: inner, port: 0 }, true)
  if (!isBeginning) responders.admit(key, 0)
  return {
    re: id,
    ports: ports.filter(({ proto, port }, at) => own[at] !== null || (proto === 'tcp' && open.has(port))),
    hasTunnel: await host.hasTunnel(),
    overlay: inner === null || innerPort === null ? null : { ip: inner, port: innerPort },
    pod: inner === null ? null : ((await host.podAddresses()).find(isInPods) ?? null),
  }
}

const probe = async (
  host: HostNetworkInfo,
  { id, key, from, fromOverlay, withinMs, to }: ToAgentBody<'paths.probe'>,
): Promise<ToCoordinatorBody<'paths.probed'>> => {
  const addresses = await host.addresses()
  const [node, overlay = null] = [from, fromOverlay].map((wanted) =>
    addresses.find(({ ip }) => ip === wanted),
  )
  if (node === undefined) return { re: id, paths: [] }
  const until = performance.now() + withinMs
  const found = await pMap(
    to,
    async (peer) =>
      performance.now() < until
        ? [{ ip: peer.ip, path: await measureNetworkPath({ key, node, overlay }, peer) }]
        : [],
    { concurrency: PROBE_CONCURRENCY },
  )
  // Cap the measured MTU at the one that the kernel learned from routers. The kernel fragments larger
  // packets, so they wrongly appear to pass.
  const learned = await host.learnedMtus()
  const paths = found.flat().map(({ ip, path }) => {
    const { underlay } = path
    const max = learned.get(ip) ?? Infinity
    return underlay === null || underlay.pathMtu <= max
      ? path
      : { ...path, underlay: { ...underlay, pathMtu: max } }
  })
  return { re: id, paths }
}

/** Creates a path prober. It opens no ports until it is asked to listen. */
export const createPathProber = (host: HostNetworkInfo): PathProber => {
  const responders = createProbeResponders()
  return {
    listen: (request, isIdle) => listen({ host, responders }, request, isIdle),
    probe: (request) => probe(host, request),
    close: responders.close,
  }
}
