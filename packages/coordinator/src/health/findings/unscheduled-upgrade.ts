import { createMessage, type Finding } from '@drover/protocol'
import { agentsSkippedBy } from '../../core/run/run.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/**
 * Reports an upgrade that waits for its window without a run, because a drain or uncordon has replaced that
 * run. Agents that a run skipped get a run of their own.
 */
export const findUnscheduledUpgrade = (
  { runs, specRuns, plans }: FleetState,
  { name, spec }: ClusterRow,
): Finding[] => {
  const run = specRuns.get(name)
  if (run === undefined || runs.get(name)?.state.kind !== 'done' || agentsSkippedBy(run).length > 0) return []
  const wait = plans.get(name)?.waits.find(({ reason }) => reason.code === 'wait.window')
  if (wait === undefined) return []
  const said = createMessage('finding.upgrade-unscheduled', { cluster: name, version: spec.k3s.version })
  return [{ level: 'asks', said, on: wait.on }]
}
