import { type Finding, formatMessage } from '@drover/protocol'
import { addonFindingsIn } from '@drover/protocol/spec'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

/** More findings than this would only clutter a plan. */
const MAX_FINDINGS = 20

/**
 * Reports the add-on problems that a spec change introduces, such as two workloads on one host port. Those
 * that the cluster already has don't block other changes.
 */
export const checkAddonChanges = ({
  spec,
  approved,
}: Pick<ResolveInput, 'spec' | 'approved'>): readonly Finding[] => {
  const now = addonFindingsIn(spec)
  const earlier = now.length === 0 || approved === undefined ? [] : addonFindingsIn(approved)
  const before = new Set(earlier.map(({ said: message }) => formatMessage(message)))
  return now
    .filter(({ said: message }) => !before.has(formatMessage(message)))
    .toSorted((a, b) => Number(b.level === 'fatal') - Number(a.level === 'fatal'))
    .slice(0, MAX_FINDINGS)
}
