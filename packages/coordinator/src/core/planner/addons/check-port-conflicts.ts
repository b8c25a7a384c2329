import { type Finding, formatMessage } from '@drover/protocol'
import { hostPortConflictsIn } from '@drover/protocol/spec'
import type { ResolveInput } from '../resolve/resolve-input.ts'

/** More findings than this would only clutter a plan. */
const MAX_FINDINGS = 20

/**
 * Reports the host port conflicts that a spec change introduces. The pods of one of the two workloads would
 * never start.
 */
export const checkHostPortConflicts = ({
  spec,
  approved,
}: Pick<ResolveInput, 'spec' | 'approved'>): readonly Finding[] => {
  const now = hostPortConflictsIn(spec)
  const earlier = now.length === 0 || approved === undefined ? [] : hostPortConflictsIn(approved)
  const before = new Set(earlier.map(({ said: message }) => formatMessage(message)))
  return now
    .filter(({ said: message }) => !before.has(formatMessage(message)))
    .toSorted((a, b) => Number(b.level === 'fatal') - Number(a.level === 'fatal'))
    .slice(0, MAX_FINDINGS)
}
