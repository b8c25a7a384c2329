import type { Finding, Time } from '@drover/protocol'
import { checkLonghornRestore } from '../../core/planner/addons/check-longhorn-risks.ts'
import { knownLonghornVolumesOf } from '../../fleet/state/longhorn-volumes.ts'
import {
  inspectAnyServer,
  type InspectDeps,
  inspectingServersOf,
  isApiReady,
} from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Returns what a restore's plan says about Longhorn. Call it without the global lock. */
export const findLonghornRisks = async (
  context: InspectDeps,
  cluster: ClusterRow,
  snapshotAt: Time,
): Promise<readonly Finding[]> => {
  const servers = inspectingServersOf(context, cluster).filter(isApiReady).slice(0, 1)
  const { report } = await inspectAnyServer(context, servers, {
    topic: 'longhorn-risks',
    params: { snapshotAt },
  })
  return checkLonghornRestore(report, knownLonghornVolumesOf(context.state, cluster))
}
