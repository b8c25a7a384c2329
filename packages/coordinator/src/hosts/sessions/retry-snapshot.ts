import { type HostId, isVotingByOwnReport } from '@drover/protocol'
import type { OrderRow } from '../../store/orders.ts'
import type { RequestRow } from '../../store/requests.ts'
import { type FleetState, serverIdsIn } from '../../fleet/state/fleet-state.ts'

/** Whether a host is online and last reported a healthy, voting etcd member. */
const canTakeSnapshot = ({ hosts, live }: FleetState, host: HostId): boolean => {
  const etcd = hosts.get(host)?.facts?.value.facts.etcd ?? null
  return live.get(host)?.online === true && isVotingByOwnReport(etcd)
}

/**
 * Returns the snapshot request with the failed server recorded, so that another server can try. Returns null
 * if no server is left or the order isn't a failed snapshot request.
 */
export const retrySnapshotOnOtherServer = (state: FleetState, order: OrderRow): RequestRow | null => {
  const request = order.request === null ? undefined : state.requests.get(order.request)
  const { kind } = order.state
  if (request === undefined || request.kind !== 'snapshot' || (kind !== 'failed' && kind !== 'refused'))
    return null
  const failed = [...request.params.failed, order.host]
  const roles = state.clusters.get(order.cluster)?.resolved.roles ?? {}
  const hasCandidate = serverIdsIn(roles).some((id) => !failed.includes(id) && canTakeSnapshot(state, id))
  return hasCandidate ? { ...request, params: { failed } } : null
}
