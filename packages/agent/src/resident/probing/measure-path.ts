import { setTimeout as pause } from 'node:timers/promises'
import type { ToAgentBody, ToCoordinatorBody } from '@drover/protocol'
import { type DialResult, createTcpDialer } from '@drover/protocol/node'
import { findLargestPacketSize } from '../../core/linux/path-mtu.ts'
import { type EchoClient, type EchoTarget, openEchoClient } from './udp-echo.ts'

type Peer = ToAgentBody<'paths.probe'>['to'][number]
type Path = ToCoordinatorBody<'paths.probed'>['paths'][number]
type Flow = NonNullable<Path['overlay']>

/** An address of this host, with the MTU of its interface. */
export type SourceAddress = { readonly ip: string; readonly mtu: number }
/** The source addresses of a probe. `overlay` is null if the host has no address in the pod network. */
export type ProbeSourceAddresses = {
  readonly key: string
  readonly node: SourceAddress
  readonly overlay: SourceAddress | null
}

/**
 * Timeouts of the first and second attempt, and the gap between datagrams. A probe only counts as lost after
 * the second, longer attempt.
 */
const PROBE_TIMING_MS = { first: 700, second: 1_500, between: 2 } as const
/**
 * Extra wait if both attempts get no response. When both ends of an idle WireGuard tunnel probe at once,
 * their handshakes collide and the tunnel takes 5 s to open.
 */
const TUNNEL_WAKEUP_MS = 4_000
const SMALL_PACKET_BYTES = 100
const MAX_PACKET_BYTES = 65_535
const DATAGRAMS = 20
/** Nothing listens on a pod's discard port, so its kernel replies with "port unreachable". */
const DISCARD_PORT = 9

const retryOnce = async <T>(
  once: (withinMs: number) => Promise<T>,
  isLost: (found: T) => boolean,
): Promise<T> => {
  const found = await once(PROBE_TIMING_MS.first)
  return isLost(found) ? once(PROBE_TIMING_MS.second) : found
}

const pingWithRetry = (echo: EchoClient, bytes: number): Promise<DialResult['outcome']> =>
  retryOnce(
    (withinMs) => echo.ping(bytes, withinMs),
    (outcome) => outcome === 'timeout',
  )

const withEchoClient = async <T>(target: EchoTarget, work: (echo: EchoClient) => Promise<T>): Promise<T> => {
  const echo = openEchoClient(target)
  try {
    return await work(echo)
  } finally {
    echo.close()
  }
}

const countLost = async (echo: EchoClient): Promise<number> => {
  const pings: Promise<DialResult['outcome']>[] = []
  for (let sent = 0; sent < DATAGRAMS; sent += 1) {
    pings.push(echo.ping(SMALL_PACKET_BYTES, PROBE_TIMING_MS.second))
    await pause(PROBE_TIMING_MS.between)
  }
  return (await Promise.all(pings)).filter((outcome) => outcome !== 'open').length
}

/**
 * Finds the path MTU. Each packet size is sent twice, so that a lost packet isn't mistaken for an oversized
 * one.
 */
const measurePathMtu = async (echo: EchoClient, mtu: number): Promise<number> => {
  const passes = async (bytes: number): Promise<boolean> =>
    (
      await Promise.all([echo.ping(bytes, PROBE_TIMING_MS.first), echo.ping(bytes, PROBE_TIMING_MS.first)])
    ).includes('open')
  const max = Math.min(mtu, MAX_PACKET_BYTES)
  return (await pingWithRetry(echo, max)) === 'open'
    ? mtu
    : findLargestPacketSize(passes, SMALL_PACKET_BYTES, max)
}

const measureFlow = (target: EchoTarget, mtu: number): Promise<Flow> =>
  withEchoClient(target, async (echo) => {
    const lost = await countLost(echo)
    return { sent: DATAGRAMS, lost, mtu, pathMtu: lost === DATAGRAMS ? 0 : await measurePathMtu(echo, mtu) }
  })

const dialTcp = (from: string, to: { readonly ip: string; readonly port: number }): Promise<DialResult> =>
  retryOnce(
    (withinMs) => createTcpDialer({ from, withinMs })(to),
    ({ outcome }) => outcome === 'timeout',
  )

const dialPort = async (
  { key, node }: ProbeSourceAddresses,
  ip: string,
  { proto, port }: Peer['ports'][number],
): Promise<DialResult> =>
  proto === 'tcp'
    ? dialTcp(node.ip, { ip, port })
    : {
        outcome: await withEchoClient({ key, from: node.ip, ip, port }, (echo) =>
          pingWithRetry(echo, SMALL_PACKET_BYTES),
        ),
        connectUs: null,
      }

const measureUnderlay = async (
  sources: ProbeSourceAddresses,
  { ip, ports }: Peer,
): Promise<Pick<Path, 'ports' | 'rttUs' | 'underlay'>> => {
  const { key, node } = sources
  const found = await Promise.all(ports.map((port) => dialPort(sources, ip, port)))
  const timed = ports.find((_, at) => found[at]?.connectUs !== null)
  // Connect once more to measure the round-trip time, because the first attempt also waited for ARP and for
  // the other connections.
  const again = timed === undefined ? [] : [await dialTcp(node.ip, { ip, port: timed.port })]
  const times = [...found, ...again].flatMap(({ connectUs }) => connectUs ?? [])
  const echoed = ports.find(({ proto }, at) => proto === 'udp' && found[at]?.outcome === 'open')
  return {
    ports: found.map(({ outcome }) => outcome),
    rttUs: times.length === 0 ? null : Math.min(...times),
    underlay:
      echoed === undefined
        ? null
        : await measureFlow({ key, from: node.ip, ip, port: echoed.port }, node.mtu),
  }
}

const measureOverlay = async (
  { key, overlay: start }: ProbeSourceAddresses,
  peer: Peer,
): Promise<Pick<Path, 'overlay' | 'pod'>> => {
  if (start === null || peer.overlay === null) return { overlay: null, pod: null }
  const overlay = await measureFlow({ key, from: start.ip, ...peer.overlay }, start.mtu)
  if (peer.pod === null || overlay.pathMtu === 0) return { overlay, pod: null }
  const target = { key, from: start.ip, ip: peer.pod, port: DISCARD_PORT }
  return {
    overlay,
    pod: (await withEchoClient(target, (echo) => pingWithRetry(echo, overlay.pathMtu))) !== 'timeout',
  }
}

const measureOnce = async (sources: ProbeSourceAddresses, peer: Peer): Promise<Path> => {
  const [underlay, overlay] = await Promise.all([
    measureUnderlay(sources, peer),
    measureOverlay(sources, peer),
  ])
  return { host: peer.host, ...underlay, ...overlay }
}

/**
 * Measures port reachability, round-trip time, loss and MTU to one host, on both the node network and the pod
 * network. Never throws.
 */
export const measureNetworkPath = async (sources: ProbeSourceAddresses, peer: Peer): Promise<Path> => {
  const path = await measureOnce(sources, peer)
  const port = peer.ports.find(({ proto }) => proto === 'tcp')?.port
  if (port === undefined || path.ports.some((outcome) => outcome !== 'timeout')) return path
  const { outcome } = await createTcpDialer({ from: sources.node.ip, withinMs: TUNNEL_WAKEUP_MS })({
    ip: peer.ip,
    port,
  })
  return outcome === 'timeout' ? path : measureOnce(sources, peer)
}
