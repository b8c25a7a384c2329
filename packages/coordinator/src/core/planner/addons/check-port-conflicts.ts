import { type ClusterSpec, type Finding, formatMessage, createMessage } from '@drover/protocol'
import { hostPortsIn } from '../../spec/manifests/host-ports.ts'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../resolve/resolve-input.ts'

/** More findings than this would only clutter a plan. */
const MAX_FINDINGS = 20

const conflictsIn = (spec: ClusterSpec): readonly Finding[] => {
  const all = hostPortsIn(spec)
  const firsts = new Map(all.toReversed().map((one) => [one.port, one]))
  return all.flatMap(({ by, port, isEverywhere }) => {
    const first = firsts.get(port)
    if (first === undefined || first.by === by) return []
    const args = { one: first.by, other: by, port }
    return first.isEverywhere && isEverywhere
      ? [finding('fatal', createMessage('finding.port-clash', args))]
      : [finding('asks', createMessage('finding.port-shared', args))]
  })
}

/**
 * Reports the host port conflicts that a spec change introduces. The pods of one of the two workloads would
 * never start.
 */
export const checkHostPortConflicts = ({
  spec,
  approved,
}: Pick<ResolveInput, 'spec' | 'approved'>): readonly Finding[] => {
  const now = conflictsIn(spec)
  const earlier = now.length === 0 || approved === undefined ? [] : conflictsIn(approved)
  const before = new Set(earlier.map(({ said: message }) => formatMessage(message)))
  return now
    .filter(({ said: message }) => !before.has(formatMessage(message)))
    .toSorted((a, b) => Number(b.level === 'fatal') - Number(a.level === 'fatal'))
    .slice(0, MAX_FINDINGS)
}
