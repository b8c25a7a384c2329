import { Capability, formatNameList } from '@drover/protocol'
import type { InspectionParams } from '@drover/protocol/inspections'
import {
  type InspectDeps,
  type Inspected,
  inspectingServersOf,
  inspectServer,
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
  const names = formatNameList(connected.map(({ name }) => name))
  const errors: string[] = []
  for (const server of able.slice(0, MAX_ATTEMPTS)) {
    const result = await inspectServer(context, server, { topic: 'host-loss', params })
    if (result.error === null) return result
    errors.push(result.error)
  }
  const unasked =
    connected.length === 0
      ? 'no server that can report on them is connected'
      : `the Drover agent on ${names} is older than 0.18.0; update it with \`drover upgrade agents\``
  return { report: null, error: errors[0] ?? unasked }
}
