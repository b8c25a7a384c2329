import { setTimeout as pause } from 'node:timers/promises'
import type { ForAgent, FromAgent } from '@drover/protocol'
import { type Dialled, makeDial } from '@drover/protocol/node'
import { largestPassing } from '../../core/largest-passing.ts'
import { type Echo, type EchoWay, openEcho } from './echo.ts'

type Peer = ForAgent<'paths.probe'>['to'][number]
type Path = FromAgent<'paths.probed'>['paths'][number]
type Flow = NonNullable<Path['overlay']>

/** An address of this host, with the MTU of its interface. */
export type Start = { readonly ip: string; readonly mtu: number }
/** The source addresses of a probe. `overlay` is null if the host has no address in the pod network. */
export type Starts = { readonly key: string; readonly node: Start; readonly overlay: Start | null }

/**
 * Timeouts of the first and second attempt, and the gap between datagrams. A probe only counts as lost after
 * the second, longer attempt.
 */
const WAIT = { first: 700, second: 1_500, between: 2 } as const
/**
 * Extra time for a path on which nothing responds after both attempts. If both ends of an idle WireGuard
 * tunnel start sending together, as in a probe, their handshakes collide and the tunnel takes 5 s to open.
 */
const WAKING = 4_000
const [SMALL, LARGEST, DATAGRAMS] = [100, 65_535, 20]
/** Nothing listens on a pod's discard port, so its kernel replies with "port unreachable". */
const DISCARD = 9

const twice = async <T>(
  once: (withinMs: number) => Promise<T>,
  isLost: (found: T) => boolean,
): Promise<T> => {
  const found = await once(WAIT.first)
  return isLost(found) ? once(WAIT.second) : found
}

const knock = (echo: Echo, bytes: number): Promise<Dialled['outcome']> =>
  twice(
    (withinMs) => echo.ask(bytes, withinMs),
    (outcome) => outcome === 'timeout',
  )

const along = async <T>(way: EchoWay, work: (echo: Echo) => Promise<T>): Promise<T> => {
  const echo = openEcho(way)
  try {
    return await work(echo)
  } finally {
    echo.close()
  }
}

const countLost = async (echo: Echo): Promise<number> => {
  const asked: Promise<Dialled['outcome']>[] = []
  for (let sent = 0; sent < DATAGRAMS; sent += 1) {
    asked.push(echo.ask(SMALL, WAIT.second))
    await pause(WAIT.between)
  }
  return (await Promise.all(asked)).filter((outcome) => outcome !== 'open').length
}

/** Each size is sent twice, so that a lost packet isn't mistaken for an oversized one. */
const pathMtuOf = async (echo: Echo, mtu: number): Promise<number> => {
  const passes = async (bytes: number): Promise<boolean> =>
    (await Promise.all([echo.ask(bytes, WAIT.first), echo.ask(bytes, WAIT.first)])).includes('open')
  const most = Math.min(mtu, LARGEST)
  return (await knock(echo, most)) === 'open' ? mtu : largestPassing(passes, SMALL, most)
}

const flowOf = (way: EchoWay, mtu: number): Promise<Flow> =>
  along(way, async (echo) => {
    const lost = await countLost(echo)
    return { sent: DATAGRAMS, lost, mtu, pathMtu: lost === DATAGRAMS ? 0 : await pathMtuOf(echo, mtu) }
  })

const dialTcp = (from: string, to: { readonly ip: string; readonly port: number }): Promise<Dialled> =>
  twice(
    (withinMs) => makeDial({ from, withinMs })(to),
    ({ outcome }) => outcome === 'timeout',
  )

const dialPort = async (
  { key, node }: Starts,
  ip: string,
  { proto, port }: Peer['ports'][number],
): Promise<Dialled> =>
  proto === 'tcp'
    ? dialTcp(node.ip, { ip, port })
    : {
        outcome: await along({ key, from: node.ip, ip, port }, (echo) => knock(echo, SMALL)),
        connectUs: null,
      }

const underlayOf = async (
  starts: Starts,
  { ip, ports }: Peer,
): Promise<Pick<Path, 'ports' | 'rttUs' | 'underlay'>> => {
  const { key, node } = starts
  const found = await Promise.all(ports.map((port) => dialPort(starts, ip, port)))
  const timed = ports.find((_, at) => found[at]?.connectUs !== null)
  // Dial again, because the first packet also waits for ARP and for the concurrent dials.
  const again = timed === undefined ? [] : [await dialTcp(node.ip, { ip, port: timed.port })]
  const times = [...found, ...again].flatMap(({ connectUs }) => connectUs ?? [])
  const echoed = ports.find(({ proto }, at) => proto === 'udp' && found[at]?.outcome === 'open')
  return {
    ports: found.map(({ outcome }) => outcome),
    rttUs: times.length === 0 ? null : Math.min(...times),
    underlay:
      echoed === undefined ? null : await flowOf({ key, from: node.ip, ip, port: echoed.port }, node.mtu),
  }
}

const overlayOf = async (
  { key, overlay: start }: Starts,
  peer: Peer,
): Promise<Pick<Path, 'overlay' | 'pod'>> => {
  if (start === null || peer.overlay === null) return { overlay: null, pod: null }
  const overlay = await flowOf({ key, from: start.ip, ...peer.overlay }, start.mtu)
  if (peer.pod === null || overlay.pathMtu === 0) return { overlay, pod: null }
  const way = { key, from: start.ip, ip: peer.pod, port: DISCARD }
  return { overlay, pod: (await along(way, (echo) => knock(echo, overlay.pathMtu))) !== 'timeout' }
}

const measureOnce = async (starts: Starts, peer: Peer): Promise<Path> => {
  const [underlay, overlay] = await Promise.all([underlayOf(starts, peer), overlayOf(starts, peer)])
  return { host: peer.host, ...underlay, ...overlay }
}

/**
 * Measures port reachability, round-trip time, loss and MTU to one host, on both the node network and the pod
 * network. Never throws.
 */
export const measurePath = async (starts: Starts, peer: Peer): Promise<Path> => {
  const path = await measureOnce(starts, peer)
  const port = peer.ports.find(({ proto }) => proto === 'tcp')?.port
  if (port === undefined || path.ports.some((outcome) => outcome !== 'timeout')) return path
  const { outcome } = await makeDial({ from: starts.node.ip, withinMs: WAKING })({ ip: peer.ip, port })
  return outcome === 'timeout' ? path : measureOnce(starts, peer)
}
