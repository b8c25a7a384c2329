import type { ClusterResponse, HostId } from '@drover/protocol'
import { hasFreshReport } from '../../core/planner/cluster-state/freshness.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import { isHostOnline, type FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * Returns the virtual IP and the online hosts that recently reported holding it, as of `now` (ms). Empty if
 * the spec has no virtual IP.
 */
export const vipView = (
  state: FleetState,
  { spec, settled: resolved }: ClusterRow,
  now: number,
): Pick<ClusterResponse, 'vip'> => {
  if (spec.vip === undefined) return {}
  const hosts = (Object.keys(resolved.roles) as HostId[]).flatMap((id) => {
    const host = state.hosts.get(id)
    if (host === undefined || !isHostOnline(state, host)) return []
    const { own, seenAt } = plannerFactsOf(host)
    return own.vip.holds && hasFreshReport({ seenAt }, now) ? [host.name] : []
  })
  return { vip: { address: spec.vip.address, hosts } }
}
