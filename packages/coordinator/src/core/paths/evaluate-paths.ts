import {
  type ClusterSpec,
  createMessage,
  type Finding,
  formatMessage,
  formatNameList,
  type NetworkPath,
  type ToCoordinatorBody,
} from '@drover/protocol'
import { podNetworkOf } from '@drover/protocol/spec'
import { finding } from '../planner/finding.ts'
import type { ProbeEndpoint, RequiredPort } from './choose-paths.ts'

/** A measured network path, with the hosts at both ends. */
export type ProbedPath = {
  readonly from: ProbeEndpoint
  readonly to: ProbeEndpoint
  readonly path: NetworkPath
}

/** No host can join the cluster without these ports. */
const JOIN_PORT_PURPOSES: ReadonlySet<string> = new Set([
  formatMessage(createMessage('port.api')),
  formatMessage(createMessage('port.etcd')),
])

const labelOf = ({ name, secondFamily }: ProbeEndpoint): string =>
  secondFamily === undefined ? name : `${name} (${secondFamily})`

/**
 * Adds the second IP family to a port's text. Similar findings are merged across hosts, and findings for
 * different families must stay separate.
 */
const overFamily = (port: string, { secondFamily }: ProbeEndpoint): string =>
  secondFamily === undefined ? port : `${port} over ${secondFamily}`

const portProblems = ({ to, path }: ProbedPath): readonly Finding[] =>
  path.ports.flatMap(({ proto, port, state, for: what }) => {
    if (state !== 'closed' && state !== 'silent') return []
    const level = JOIN_PORT_PURPOSES.has(what) && to.role === 'server' ? 'fatal' : 'asks'
    const code = state === 'closed' ? 'finding.port-closed' : 'finding.port-silent'
    const args = { host: to.name, port: overFamily(`${String(port)}/${proto}`, to), what }
    return finding(level, createMessage(code, args))
  })

/** A single lost datagram isn't reported. */
const lossProblems = ({ to, path }: ProbedPath): readonly Finding[] => {
  const { sent = 0, lost = 0 } = path.underlay ?? path.overlay ?? {}
  const args = { host: labelOf(to), percent: Math.round((100 * lost) / sent) }
  return lost > 1 && lost < sent ? [finding('asks', createMessage('finding.path-loss', args))] : []
}

const underlayProblems = (spec: ClusterSpec, { to, path: { underlay } }: ProbedPath): readonly Finding[] => {
  if (underlay === null || underlay.pathMtu === 0 || underlay.pathMtu >= underlay.mtu) return []
  const { overhead } = podNetworkOf(spec)
  const { mtu, pathMtu } = underlay
  const args = { host: labelOf(to), mtu, pathMtu, podMtu: mtu - overhead, overhead }
  return [finding('asks', createMessage('finding.path-mtu', args))]
}

const overlayProblems = (
  spec: ClusterSpec,
  { to, path: { overlay, pod } }: ProbedPath,
): readonly Finding[] => {
  if (overlay === null) return []
  const { overhead, ports } = podNetworkOf(spec)
  const host = labelOf(to)
  const { mtu, pathMtu } = overlay
  if (pathMtu === 0) {
    const port = overFamily(ports.length === 0 ? spec.network.pods : `${ports.join(', ')}/udp`, to)
    return [finding('fatal', createMessage('finding.overlay-cut', { host: to.name, port }))]
  }
  const sizes = { podMtu: mtu, podPathMtu: pathMtu, pathMtu: pathMtu + overhead }
  return [
    ...(pathMtu < mtu ? [createMessage('finding.overlay-mtu', { host, ...sizes })] : []),
    ...(pod === false ? [createMessage('finding.pod-unreached', { host })] : []),
  ].map((message) => finding('fatal', message))
}

const isCut = ({ path }: ProbedPath): boolean => path.overlay?.pathMtu === 0

/**
 * A probe is a round trip, so a broken link fails in both directions. The failure is blamed on the host with
 * more broken links.
 */
const orientTowardsCause = (all: readonly ProbedPath[]): ((one: ProbedPath) => ProbedPath) => {
  const cuts = Map.groupBy(all.filter(isCut), ({ to }) => labelOf(to))
  const count = (end: ProbeEndpoint): number => cuts.get(labelOf(end))?.length ?? 0
  return (one) =>
    isCut(one) && count(one.from) > count(one.to) ? { ...one, from: one.to, to: one.from } : one
}

/**
 * Turns probe results into findings. Each problem is reported once for the target host, and lists all source
 * hosts that hit it in its argument `others`.
 */
export const findNetworkPathProblems = (
  spec: ClusterSpec,
  all: readonly ProbedPath[],
): readonly Finding[] => {
  const problemsByKey = new Map<string, Finding & { readonly from: string[] }>()
  const record = ({ from, to }: ProbedPath, faults: readonly Finding[]): void => {
    for (const fault of faults) {
      const key = JSON.stringify(fault.said)
      problemsByKey.getOrInsert(key, { ...fault, on: [to.id], from: [] }).from.push(from.name)
    }
  }
  const orient = orientTowardsCause(all)
  for (const one of all) {
    record(one, [...portProblems(one), ...lossProblems(one), ...underlayProblems(spec, one)])
    record(orient(one), overlayProblems(spec, orient(one)))
  }
  return [...problemsByKey.values()].map(({ level, said: message, on, from }) =>
    finding(level, { ...message, args: { ...message.args, others: formatNameList(from) } }, on),
  )
}

type ReportedPath = ToCoordinatorBody<'paths.probed'>['paths'][number]
/** The ports and addresses that a host listens on during a probe. */
export type ProbeListeners = Omit<ToCoordinatorBody<'paths.listening'>, 're'>

export const isListeningOn = (
  { ports }: ProbeListeners,
  { proto, port }: Pick<RequiredPort, 'proto' | 'port'>,
): boolean => ports.some((one) => one.proto === proto && one.port === port)

/** Returns the listeners present both before and after a probe. Only those were certainly there during it. */
export const stableListeners = (before: ProbeListeners, after: ProbeListeners): ProbeListeners => ({
  ports: before.ports.filter((port) => isListeningOn(after, port)),
  hasTunnel: before.hasTunnel || after.hasTunnel,
  overlay: JSON.stringify(before.overlay) === JSON.stringify(after.overlay) ? before.overlay : null,
  pod: before.pod === after.pod ? before.pod : null,
})

const stateOf = (
  outcome: ReportedPath['ports'][number],
  hasListener: boolean,
): NetworkPath['ports'][number]['state'] => {
  if (outcome === 'open') return 'open'
  if (outcome === 'timeout') return 'silent'
  return outcome === 'refused' && !hasListener ? 'reached' : 'closed'
}

/**
 * Interprets a probe result using the target's listeners. A refusal points to a firewall only if something
 * was listening, and a UDP timeout means nothing without a listener.
 */
export const interpretProbe = (
  reported: ReportedPath,
  requested: readonly RequiredPort[],
  target: ProbeListeners,
): Omit<NetworkPath, 'from' | 'to'> => ({
  ports: requested.flatMap((one, at) => {
    const outcome = reported.ports[at]
    const hasListener = isListeningOn(target, one)
    if (outcome === undefined || (one.proto === 'udp' && !hasListener)) return []
    return [
      { proto: one.proto, port: one.port, for: formatMessage(one.why), state: stateOf(outcome, hasListener) },
    ]
  }),
  rttUs: reported.rttUs,
  underlay: target.ports.some(({ proto }) => proto === 'udp') ? reported.underlay : null,
  overlay: target.overlay === null ? null : reported.overlay,
  pod: target.overlay === null || target.pod === null ? null : reported.pod,
})
