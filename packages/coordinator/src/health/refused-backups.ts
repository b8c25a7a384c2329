import { type Finding, createMessage } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { memberHostsOf, type FleetState } from '../state/fleet-state.ts'

/** Reports each server of a cluster that refuses to upload its snapshots to the coordinator. */
export const findRefusedBackups = (state: FleetState, { settled: { roles } }: ClusterRow): Finding[] =>
  memberHostsOf(state, roles).flatMap(({ id, name }) => {
    const refusal = state.backupRefusals.get(id)
    if (refusal === undefined || roles[id] !== 'server') return []
    const message = createMessage('finding.copies-refused', { host: name, message: refusal.message })
    return [{ level: 'note', said: message, on: [id] }]
  })
