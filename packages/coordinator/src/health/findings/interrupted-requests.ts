import { createMessage, type Finding } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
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
      ? finding('note', createMessage('finding.request-waits', args))
      : finding('asks', createMessage('finding.request-blocked', { ...args, why }))
  })
