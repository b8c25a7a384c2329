import { type Finding, type HostId, createMessage } from '@drover/protocol'
import {
  isKeptForLocalVolumes,
  LOCAL_VOLUMES_DIR,
  volumesReportedSinceLoss,
  formatVolumes,
} from '../../core/planner/cluster-state/local-volumes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * Reports each host that came back after it was automatically replaced, and has volumes that the operator
 * must decide about.
 */
export const findReturnedHostsWithVolumes = (
  state: FleetState,
  { name, resolved: { lost } }: ClusterRow,
  now: number,
): readonly Finding[] => {
  if (lost === undefined) return []
  const { hosts } = buildPlannerView(state, { cluster: name, hosts: 'members', now })
  return (Object.keys(lost) as HostId[]).flatMap((id) => {
    const [host, one] = [hosts[id], lost[id]]
    if (host === undefined || one === undefined || !isKeptForLocalVolumes(host, one)) return []
    const message = createMessage('finding.spared', {
      host: host.name,
      cluster: name,
      volumes: formatVolumes(volumesReportedSinceLoss(host, one)),
      folder: LOCAL_VOLUMES_DIR,
    })
    return [{ level: 'asks', said: message, on: [id] }]
  })
}
