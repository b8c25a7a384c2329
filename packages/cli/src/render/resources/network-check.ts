import type { NetworkCheck, NetworkPath } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { findingLines } from '../runs/findings.ts'
import { renderTable } from '../text/columns.ts'

/** With more than `columns` hosts, the matrix is replaced by a list of at most `faults` faulty network paths. */
const LIMITS = { columns: 12, faults: 40 } as const

const timeOf = ({ rttUs }: NetworkPath): string => (rttUs === null ? '-' : `${(rttUs / 1000).toFixed(1)} ms`)

const flowFaults = (flow: NetworkPath['overlay'], name: string): readonly string[] => {
  if (flow === null) return []
  if (flow.pathMtu === 0) return [`${name}CUT`]
  return [
    ...(flow.pathMtu < flow.mtu ? [`${name}MTU ${String(flow.pathMtu)}`] : []),
    ...(flow.lost > 1 ? [`${name}LOSS ${String(Math.round((100 * flow.lost) / flow.sent))} %`] : []),
  ]
}

const faultsOf = ({ ports, underlay, overlay, pod }: NetworkPath): readonly string[] => [
  ...ports.flatMap(({ proto, port, state }) =>
    state === 'closed' || state === 'silent' ? [`${String(port)}/${proto} ${state.toUpperCase()}`] : [],
  ),
  ...flowFaults(underlay, ''),
  ...flowFaults(overlay, 'pods '),
  ...(pod === false ? ['pods UNREACHABLE'] : []),
]

const withFamily = (text: string, { secondFamily }: NetworkPath): string =>
  secondFamily === undefined ? text : `${text} (${secondFamily})`

/** Formats the paths from one host to another, of which a dual-stack cluster has two. */
const cellOf = (paths: readonly NetworkPath[]): string => {
  const [path] = paths
  if (path === undefined) return '-'
  const [first, ...more] = paths.flatMap((one) => faultsOf(one).map((fault) => withFamily(fault, one)))
  if (first === undefined) return `ok ${timeOf(path)}`
  return more.length === 0 ? first : `${first} +${String(more.length)}`
}

const matrixOf = ({ hosts, paths }: NetworkCheck): string =>
  renderTable(
    ['FROM \\ TO', ...hosts],
    hosts.map((from) => [
      from,
      ...hosts.map((to) => cellOf(paths.filter((path) => path.from === from && path.to === to))),
    ]),
  )

const flowText = (flow: NetworkPath['overlay']): string =>
  flow === null ? '-' : `MTU ${String(flow.pathMtu)}, ${String(flow.lost)} of ${String(flow.sent)} lost`

const listOf = (paths: readonly NetworkPath[]): string =>
  renderTable(
    ['FROM', 'TO', 'ROUND TRIP', 'NODE NETWORK', 'POD NETWORK', 'PORTS'],
    paths.map((path) => [
      path.from,
      withFamily(path.to, path),
      timeOf(path),
      flowText(path.underlay),
      flowText(path.overlay) + (path.pod === false ? ', pod unreachable' : ''),
      path.ports.map(({ proto, port, state }) => `${String(port)}/${proto} ${state}`).join(', '),
    ]),
  )

const overviewOf = (check: NetworkCheck, faulty: readonly NetworkPath[]): string => {
  if (check.paths.length === 0) return ''
  if (check.hosts.length <= LIMITS.columns) return `${matrixOf(check)}\n`
  return faulty.length === 0 ? '' : `${listOf(faulty.slice(0, LIMITS.faults))}\n`
}

const summaryOf = ({ hosts, paths, sampled }: NetworkCheck, faulty: number): readonly string[] => {
  if (paths.length === 0) return ['No path was probed: that needs at least two reachable hosts.']
  const inPods = paths.filter(({ overlay }) => overlay !== null)
  const toPods = inPods.filter(({ pod }) => pod !== null).length
  const isDual = paths.some(({ secondFamily }) => secondFamily !== undefined)
  const isCutShort = !sampled && paths.length < (isDual ? 2 : 1) * hosts.length * (hosts.length - 1)
  return [
    `${String(paths.length - faulty)} of ${String(paths.length)} paths between ${String(hosts.length)} hosts are fine${isDual ? ', counting IPv4 and IPv6' : ''}.`,
    ...(sampled ? ['Each agent probed the servers and some other agents.'] : []),
    ...(isCutShort ? ['Time ran out before the other paths were probed.'] : []),
    inPods.length === 0
      ? "The pod network wasn't tested: no two hosts have an address in it."
      : `The pod network was tested with full-size packets on ${pluralize(inPods.length, 'path')}, ${String(toPods)} of them all the way to a pod.`,
  ]
}

/**
 * Renders a network check: the paths between hosts as a matrix (or one per line if wide), then the findings
 * and their fixes.
 */
export const renderNetworkCheck = (check: NetworkCheck, isWide: boolean): string => {
  const faulty = check.paths.filter((path) => faultsOf(path).length > 0)
  const findings = findingLines(check.findings)
  const lines = [...summaryOf(check, faulty.length), ...(findings.length === 0 ? [] : ['', ...findings])]
  return sanitizeText(
    `${isWide ? `${listOf(check.paths)}\n` : overviewOf(check, faulty)}${lines.join('\n')}\n`,
  )
}
