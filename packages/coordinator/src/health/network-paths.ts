import type { Finding } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { FleetState } from '../state/fleet-state.ts'

/** Returns the problems from the last network check as warnings, because none of them blocks Drover. */
export const findBlockedPaths = (
  { networkChecks }: FleetState,
  { name, createdAt }: ClusterRow,
): readonly Finding[] => {
  const { at = 0, findings = [] } = networkChecks.get(name) ?? {}
  return at < createdAt
    ? []
    : findings.filter(({ level }) => level !== 'note').map((found) => ({ ...found, level: 'asks' }))
}
