import { compareNames, type Finding, createMessage } from '@drover/protocol'
import { isRunActive } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { memberHostsOf, type FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * Reports servers that still serve a certificate from the previous CA. That is normal during a CA rotation,
 * so it only counts host reports made after the last plan execution ended.
 */
export const findOldCaCertificates = (
  state: FleetState,
  { name, resolved: { roles } }: Pick<ClusterRow, 'name' | 'resolved'>,
): readonly Finding[] => {
  const run = state.runs.get(name)
  if (run !== undefined && isRunActive(run)) return []
  const since = run?.endedAt ?? 0
  const outdated = memberHostsOf(state, roles).filter(
    ({ inventory: { sections, seenAt } }) =>
      sections.state?.certificates?.isOfOtherCa === true && (seenAt.state ?? 0) > since,
  )
  if (outdated.length === 0) return []
  const hosts = outdated.map((host) => host.name).toSorted(compareNames)
  const message = createMessage('finding.old-issuer', { cluster: name, hosts: hosts.join(', ') })
  return [{ level: 'asks', said: message, on: outdated.map(({ id }) => id) }]
}
