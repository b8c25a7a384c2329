import { type Finding, createMessage } from '@drover/protocol'
import { agentsSkippedBy } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Returns the hosts that were skipped by the last run that applied a cluster's spec. */
export const hostsSkippedByLastRun = (
  { specRuns, hosts }: FleetState,
  cluster: string,
): readonly HostRow[] => {
  const run = specRuns.get(cluster)
  return run === undefined ? [] : agentsSkippedBy(run).flatMap((id) => hosts.get(id) ?? [])
}

/**
 * Reports each host that missed the last plan execution because it was unreachable. This is informational,
 * unless the host is back and Drover can't update it automatically.
 */
export const findSkippedHosts = (state: FleetState, { name, spec }: ClusterRow): readonly Finding[] => {
  const blocked = policyFailure(state, 'catch-up', name)
  return hostsSkippedByLastRun(state, name).map((host): Finding => {
    if (blocked !== undefined && state.live.get(host.id)?.online === true)
      return {
        level: 'asks',
        said: createMessage('finding.catch-up-blocked', { host: host.name, cluster: name, why: blocked }),
        on: [host.id],
      }
    const { k3s, binary } = plannerFactsOf(host).own
    const args = {
      host: host.name,
      cluster: name,
      have: k3s?.runs ?? binary?.version ?? '?',
      want: spec.k3s.version,
    }
    return { level: 'note', said: createMessage('finding.missed-turn', args), on: [host.id] }
  })
}
