import type { InspectionParams } from '@drover/protocol/inspections'
import { type InspectDeps, type Inspected, inspectTwoServers } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/**
 * Asks a server which workloads would stop without certain Nodes. If the query fails, a second server is
 * asked.
 */
export const inspectHostLoss = (
  context: InspectDeps,
  cluster: ClusterRow,
  params: InspectionParams<'host-loss'>,
): Promise<Inspected<'host-loss'>> =>
  inspectTwoServers(context, cluster, {
    topic: 'host-loss',
    params,
  })
