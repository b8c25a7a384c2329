import {
  type ClusterSpec,
  type Finding,
  type NetworkPath,
  render,
  type Said,
  say,
  shortNames,
} from '@drover/protocol'
import { finding } from '../planner/findings/finding.ts'
import { overlayOf } from '../spec/overlay.ts'
import type { End } from './choose-paths.ts'

/** A measured network path, with the hosts at both ends. */
export type Probed = { readonly from: End; readonly to: End; readonly path: NetworkPath }

/**
 * A problem on one network path. The message's `others` argument is filled in once all affected source hosts
 * are known.
 */
type Fault = { readonly level: Finding['level']; readonly said: Said }

/** No host can join the cluster without these ports. */
const FOR_JOINS: ReadonlySet<string> = new Set([render(say('port.api')), render(say('port.etcd'))])

const portFaults = ({ to, path }: Probed): readonly Fault[] =>
  path.ports.flatMap(({ proto, port, state, for: what }) =>
    state === 'closed' || state === 'silent'
      ? [
          {
            level: FOR_JOINS.has(what) && to.role === 'server' ? 'fatal' : 'asks',
            said: say(state === 'closed' ? 'finding.port-closed' : 'finding.port-silent', {
              host: to.name,
              port: `${String(port)}/${proto}`,
              what,
              others: '',
            }),
          },
        ]
      : [],
  )

/** A single lost datagram isn't reported. */
const lossFaults = ({ to, path }: Probed): readonly Fault[] => {
  const { sent = 0, lost = 0 } = path.underlay ?? path.overlay ?? {}
  const said = say('finding.path-loss', {
    host: to.name,
    percent: Math.round((100 * lost) / sent),
    others: '',
  })
  return lost > 1 && lost < sent ? [{ level: 'asks', said }] : []
}

const underlayFaults = (spec: ClusterSpec, { to, path: { underlay } }: Probed): readonly Fault[] => {
  if (underlay === null || underlay.pathMtu === 0 || underlay.pathMtu >= underlay.mtu) return []
  const { overhead } = overlayOf(spec)
  const { mtu, pathMtu } = underlay
  const args = { host: to.name, mtu, pathMtu, podMtu: mtu - overhead, overhead, others: '' }
  return [{ level: 'asks', said: say('finding.path-mtu', args) }]
}

const overlayFaults = (spec: ClusterSpec, { to, path: { overlay, pod } }: Probed): readonly Fault[] => {
  if (overlay === null) return []
  const { overhead, ports } = overlayOf(spec)
  const [about, { mtu, pathMtu }] = [{ host: to.name, others: '' }, overlay]
  if (pathMtu === 0) {
    const port = ports.length === 0 ? spec.network.pods : `${ports.join(', ')}/udp`
    return [{ level: 'fatal', said: say('finding.overlay-cut', { ...about, port }) }]
  }
  const sizes = { podMtu: mtu, podPathMtu: pathMtu, pathMtu: pathMtu + overhead }
  return [
    ...(pathMtu < mtu ? [say('finding.overlay-mtu', { ...about, ...sizes })] : []),
    ...(pod === false ? [say('finding.pod-unreached', about)] : []),
  ].map((said) => ({ level: 'fatal', said }))
}

const isCut = ({ path }: Probed): boolean => path.overlay?.pathMtu === 0

/**
 * A probe is a round trip, so a broken link fails in both directions. The failure is blamed on the host with
 * more broken links.
 */
const towardsCause = (all: readonly Probed[]): ((one: Probed) => Probed) => {
  const cuts = Map.groupBy(all.filter(isCut), ({ to }) => to.id)
  const count = ({ id }: End): number => cuts.get(id)?.length ?? 0
  return (one) =>
    isCut(one) && count(one.from) > count(one.to) ? { ...one, from: one.to, to: one.from } : one
}

/**
 * Turns probe results into findings. Each problem is reported once for the target host, and lists all source
 * hosts that hit it.
 */
export const judgePaths = (spec: ClusterSpec, all: readonly Probed[]): readonly Finding[] => {
  const met = new Map<string, { readonly fault: Fault; readonly to: End; readonly from: string[] }>()
  const note = ({ from, to }: Probed, faults: readonly Fault[]): void => {
    for (const fault of faults) {
      const key = JSON.stringify(fault.said)
      const known = met.get(key) ?? { fault, to, from: [] }
      known.from.push(from.name)
      met.set(key, known)
    }
  }
  const turned = towardsCause(all)
  for (const one of all) {
    note(one, [...portFaults(one), ...lossFaults(one), ...underlayFaults(spec, one)])
    note(turned(one), overlayFaults(spec, turned(one)))
  }
  return [...met.values()].map(({ fault: { level, said }, to, from }) =>
    finding(level, { ...said, args: { ...said.args, others: shortNames(from) } }, [to.id]),
  )
}
