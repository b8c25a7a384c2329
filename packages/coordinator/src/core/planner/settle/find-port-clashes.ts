import { type ClusterSpec, type Finding, render, say } from '@drover/protocol'
import { hostPortsIn } from '../../spec/host-ports.ts'
import { finding } from '../findings/finding.ts'
import type { SettleInput } from './settle-input.ts'

/** More findings than this would only clutter a plan. */
const MAX_FINDINGS = 20

const clashesIn = (spec: ClusterSpec): readonly Finding[] => {
  const all = hostPortsIn(spec)
  const firsts = new Map(all.toReversed().map((one) => [one.port, one]))
  return all.flatMap(({ by, port, isEverywhere }) => {
    const first = firsts.get(port)
    if (first === undefined || first.by === by) return []
    const about = { one: first.by, other: by, port }
    return first.isEverywhere && isEverywhere
      ? [finding('fatal', say('finding.port-clash', about))]
      : [finding('asks', say('finding.port-shared', about))]
  })
}

/**
 * Reports the host port conflicts that a spec change introduces. The pods of one of the two workloads would
 * never start.
 */
export const findPortClashes = ({
  spec,
  approved,
}: Pick<SettleInput, 'spec' | 'approved'>): readonly Finding[] => {
  const now = clashesIn(spec)
  const earlier = now.length === 0 || approved === undefined ? [] : clashesIn(approved)
  const before = new Set(earlier.map(({ said }) => render(said)))
  return now
    .filter(({ said }) => !before.has(render(said)))
    .toSorted((a, b) => Number(b.level === 'fatal') - Number(a.level === 'fatal'))
    .slice(0, MAX_FINDINGS)
}
