import type { Finding } from '@drover/protocol'
import { notice, warning } from './levels.ts'
import { interruptedRunOf } from '../../core/run/interruptions.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import type { ClusterRow } from '../../store/clusters.ts'

export const findInterruptedRequests = (state: FleetState, { name }: ClusterRow): readonly Finding[] =>
  openRequests(state, name).flatMap((request) => {
    const run = interruptedRunOf(request)
    if (run === undefined) return []
    const args = { kind: request.kind, run }
    const why = policyFailure(state, 'continue-requests', name)
    return why === undefined
      ? notice('finding.request-waits', args)
      : warning('finding.request-blocked', { ...args, why })
  })

/** Some hosts may still run pods from before the restore, and claims may have the snapshot's older volumes. */
export const findCancelledRestore = (state: FleetState, { name }: ClusterRow): readonly Finding[] => {
  const run = state.runs.get(name)
  if (run?.kind !== 'restore' || run.state.kind !== 'cancelled') return []
  const hasRestored = Object.entries(run.attempts).some(
    ([key, { done }]) => key.startsWith('k3s.restore@') && done > 0,
  )
  return hasRestored ? [warning('finding.restore-cancelled', { run: run.id })] : []
}
