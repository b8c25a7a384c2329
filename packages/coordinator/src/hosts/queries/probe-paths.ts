import { randomUUID } from 'node:crypto'
import type { ClusterSpec, HostId } from '@drover/protocol'
import { familyOf, splitCommaList } from '@drover/protocol/spec'
import {
  listenAddressOf,
  type ProbeEndpoint,
  probePeersOf,
  requiredPortsBetween,
  sourceAddressOf,
  targetAddressOf,
} from '../../core/paths/choose-paths.ts'
import {
  interpretProbe,
  isListeningOn,
  type ProbedPath,
  type ProbeListeners,
  stableListeners,
} from '../../core/paths/evaluate-paths.ts'
import { tryQueryHost } from './query-host.ts'
import type { QueryDeps } from '../../fleet/context.ts'

/** The hosts to probe between, a filter for the paths, and how long hosts may keep starting new probes. */
export type PathProbeOptions = {
  readonly spec: ClusterSpec
  readonly ends: readonly ProbeEndpoint[]
  readonly isWanted: (from: ProbeEndpoint, to: ProbeEndpoint) => boolean
  readonly withinMs: number
}

/**
 * The results for each network path between two hosts, and the listening ports of each host that answered
 * both before and after the probes.
 */
export type PathProbeResults = {
  readonly probed: readonly ProbedPath[]
  readonly listening: ReadonlyMap<HostId, ProbeListeners>
}

type Probe = PathProbeOptions & { readonly key: string }
type ListeningByHost = PathProbeResults['listening']

/**
 * How long a host may take to report its listening ports, and how long a probe may run past the end of the
 * probing period.
 */
const TIMEOUTS_S = { listen: 3, path: 9 } as const

const listen = async (
  context: QueryDeps,
  { spec, ends, key }: Probe,
  forMs: number,
): Promise<ListeningByHost> => {
  const responses = ends.map(async (end) => {
    const ports = requiredPortsBetween(spec, 'server', end).map(({ proto, port }) => ({ proto, port }))
    const ranges = splitCommaList(spec.network.pods)
    const pods = ranges.find((range) => familyOf(range) === familyOf(end.ip)) ?? ranges[0] ?? ''
    const body = { key, ip: listenAddressOf(end), ports, pods, forMs }
    return tryQueryHost(context, end, {
      t: 'paths.listen',
      body,
      take: (report) => [end.id, report] as const,
      timeoutS: TIMEOUTS_S.listen,
    })
  })
  return new Map((await Promise.all(responses)).filter((entry) => entry !== null))
}

/**
 * Has one host probe its peers. Returns a function that builds the results, given the ports that were still
 * listening afterwards.
 */
const probeFrom = async (
  context: QueryDeps,
  { spec, key, withinMs, listeners }: Probe & { readonly listeners: ListeningByHost },
  { from, peers }: { readonly from: ProbeEndpoint; readonly peers: readonly ProbeEndpoint[] },
): Promise<(stillListening: ListeningByHost) => readonly ProbedPath[]> => {
  const targets = peers.flatMap((to) => {
    const remote = listeners.get(to.id)
    if (remote === undefined) return []
    const ports = requiredPortsBetween(spec, from.role, to).filter(
      (one) => one.proto === 'tcp' || isListeningOn(remote, one),
    )
    return [{ to, far: remote, ports }]
  })
  const to = targets.map(({ to: end, far: { overlay, pod }, ports }) => ({
    host: end.id,
    ip: targetAddressOf(from, end),
    ports: ports.map(({ proto, port }) => ({ proto, port })),
    overlay,
    pod,
  }))
  const fromOverlay = listeners.get(from.id)?.overlay?.ip ?? null
  const sources = Map.groupBy(to, (_, at) => sourceAddressOf(from, targets[at]?.to ?? from))
  const asked = [...sources].map(([source, some]) =>
    tryQueryHost(context, from, {
      t: 'paths.probe',
      body: { key, from: source, fromOverlay, withinMs, to: some },
      take: ({ paths }) => paths,
      timeoutS: withinMs / 1000 + TIMEOUTS_S.path,
    }),
  )
  const responses = (await Promise.all(asked)).flatMap((paths) => paths ?? [])
  const family = from.secondFamily === undefined ? {} : { secondFamily: from.secondFamily }
  return (stillListening) =>
    targets.flatMap(({ to: end, ports }) => {
      const path = responses.find(({ host }) => host === end.id)
      const remote = stillListening.get(end.id)
      if (path === undefined || remote === undefined || !stillListening.has(from.id)) return []
      return [
        {
          from,
          to: end,
          path: { from: from.name, to: end.name, ...family, ...interpretProbe(path, ports, remote) },
        },
      ]
    })
}

/**
 * Has the hosts start listening, probe each other and stop listening. Every host must support the probe
 * messages.
 */
export const probeNetworkPaths = async (
  context: QueryDeps,
  options: PathProbeOptions,
): Promise<PathProbeResults> => {
  const probe = { ...options, key: randomUUID() }
  const listeners = await listen(
    context,
    probe,
    options.withinMs + (TIMEOUTS_S.path + 2 * TIMEOUTS_S.listen) * 1000,
  )
  const ends = options.ends.filter(({ id }) => listeners.has(id))
  const found = await Promise.all(
    ends.map((from, at) =>
      probeFrom(
        context,
        { ...probe, listeners },
        { from, peers: probePeersOf(ends, at).filter((to) => options.isWanted(from, to)) },
      ),
    ),
  )
  const after = await listen(context, { ...probe, ends }, 0)
  const listening = new Map(
    [...after].map(([id, last]) => [id, stableListeners(listeners.get(id) ?? last, last)]),
  )
  return { probed: found.flatMap((read) => read(listening)), listening }
}
