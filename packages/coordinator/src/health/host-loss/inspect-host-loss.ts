import { Capability, formatNameList } from '@drover/protocol'
import type { InspectionParams } from '@drover/protocol/inspections'
import {
  inspectAnyServer,
  type InspectDeps,
  type Inspected,
  inspectingServersOf,
} from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'

const MAX_ATTEMPTS = 2

/**
 * Asks a server which workloads would stop without certain Nodes. If the query fails, a second server is
 * asked.
 */
export const inspectHostLoss = async (
  context: InspectDeps,
  cluster: ClusterRow,
  params: InspectionParams<'host-loss'>,
): Promise<Inspected<'host-loss'>> => {
  const connected = inspectingServersOf(context, cluster)
  const able = connected.filter(({ capability }) => capability >= Capability.hostLoss)
  if (able.length > 0 || connected.length === 0)
    return inspectAnyServer(context, able.slice(0, MAX_ATTEMPTS), { topic: 'host-loss', params })
  const names = formatNameList(connected.map(({ name }) => name))
  return {
    report: null,
    error: `the Drover agent on ${names} is older than 0.18.0; update it with \`drover upgrade agents\``,
  }
}
