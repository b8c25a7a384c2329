import { type ForAgent, type FromAgent, holds, parseCidr } from '@drover/protocol'
import { someAtATime } from '../some-at-a-time.ts'
import { measurePath, type Start } from './measure-path.ts'
import { createResponders, type Place, type Responders } from './responders.ts'

/** The host network information that the path prober needs. */
export type ProbedHost = {
  /** Each address with its interface. */
  readonly addresses: () => Promise<readonly (Start & { readonly iface: string })[]>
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
  /** `isIdle` is true if no order is open. An open order might start k3s. */
  readonly listen: (
    asked: ForAgent<'paths.listen'>,
    isAtRest: boolean,
  ) => Promise<FromAgent<'paths.listening'>>
  readonly probe: (asked: ForAgent<'paths.probe'>) => Promise<FromAgent<'paths.probed'>>
  /** Releases the ports it listens on. */
  readonly close: () => void
}

const AT_ONCE = 16

/** Flannel's tunnel interface has an address in the pod network, and so does the bridge once a pod exists. */
const overlayAddress = async (
  host: ProbedHost,
  isInPods: (ip: string) => boolean,
): Promise<string | null> => {
  const own = (await host.addresses()).filter(({ ip }) => isInPods(ip))
  return (
    (own.find(({ iface }) => iface.startsWith('flannel')) ?? own.find(({ iface }) => iface === 'cni0'))?.ip ??
    null
  )
}

type Listener = { readonly host: ProbedHost; readonly responders: Responders }

const listen = async (
  { host, responders }: Listener,
  { id, key, ip, ports, pods, forMs }: ForAgent<'paths.listen'>,
  isAtRest: boolean,
): Promise<FromAgent<'paths.listening'>> => {
  const isBeginning = forMs > 0
  if (isBeginning) responders.admit(key, forMs)
  const network = parseCidr(pods)
  const isInPods = (one: string): boolean => network !== null && holds(network, one)
  const answerAt = (place: Place, mayOpen: boolean): Promise<number | null> =>
    isBeginning && mayOpen ? responders.open(place) : responders.portFor(key, place)
  const isFree = isAtRest && !(await host.hasK3s())
  const own = await Promise.all(ports.map((port) => answerAt({ ...port, ip }, isFree)))
  const [open, inner] = await Promise.all([host.openTcpPorts(), overlayAddress(host, isInPods)])
  const innerPort = inner === null ? null : await answerAt({ proto: 'udp', ip: inner, port: 0 }, true)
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
  host: ProbedHost,
  { id, key, from, fromOverlay, withinMs, to }: ForAgent<'paths.probe'>,
): Promise<FromAgent<'paths.probed'>> => {
  const addresses = await host.addresses()
  const [node, overlay = null] = [from, fromOverlay].map((wanted) =>
    addresses.find(({ ip }) => ip === wanted),
  )
  if (node === undefined) return { re: id, paths: [] }
  const until = performance.now() + withinMs
  const found = await someAtATime(to, AT_ONCE, async (peer) =>
    performance.now() < until ? [{ ip: peer.ip, path: await measurePath({ key, node, overlay }, peer) }] : [],
  )
  // Once a router has reported its MTU, the kernel fragments larger packets, which then appear to pass.
  const learned = await host.learnedMtus()
  const paths = found.flat().map(({ ip, path }) => {
    const { underlay } = path
    const most = learned.get(ip) ?? Infinity
    return underlay === null || underlay.pathMtu <= most
      ? path
      : { ...path, underlay: { ...underlay, pathMtu: most } }
  })
  return { re: id, paths }
}

/** Creates a path prober. It opens no ports until it is asked to listen. */
export const createPathProber = (host: ProbedHost): PathProber => {
  const responders = createResponders()
  return {
    listen: (asked, isAtRest) => listen({ host, responders }, asked, isAtRest),
    probe: (asked) => probe(host, asked),
    close: responders.close,
  }
}
