// A change of role deletes the host's Node, so the plan carries over what others have set on it.
import { Capability, createMessage, type Finding, type HostId, type PlannerInput } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import { hostNameOf, nodeNameOfHost } from '../../fleet/state/host-name.ts'
import {
  inspectAnyServer,
  type InspectDeps,
  inspectingServersOf,
  isApiReady,
} from '../../hosts/queries/inspect-cluster.ts'
import type { ResolveResult } from '../../core/planner/resolve/resolve-config.ts'

/**
 * Adds the labels and taints of the Nodes that change their role. `ifUnread` is the finding's level if a
 * server should be able to read them, and fails.
 */
export const keepNodeLabels = async (
  context: InspectDeps,
  { spec, resolved }: Pick<PlannerInput, 'spec' | 'resolved'>,
  ifUnread: Finding['level'],
): Promise<Pick<ResolveResult, 'resolved' | 'findings'>> => {
  const { state, now } = context
  const cluster = state.clusters.get(spec.cluster)
  if (cluster === undefined) return { resolved, findings: [] }
  const servers = inspectingServersOf(context, cluster)
    .filter((server) => isApiReady(server) && server.capability >= Capability.keptLabels)
    .slice(0, 2)
  const kept = { ...resolved.keptLabels }
  const findings: Finding[] = []
  for (const id of Object.keys(resolved.roleChanges ?? {}) as HostId[]) {
    const host = hostNameOf(state, id)
    const params = { node: nodeNameOfHost(cluster.resolved, { id, name: host }) }
    const { report, error: why } = await inspectAnyServer(context, servers, { topic: 'node-labels', params })
    if (why !== null && kept[id] === undefined) {
      const level = servers.length === 0 ? 'asks' : ifUnread
      findings.push(finding(level, createMessage('finding.labels-unread', { host, why }), [id]))
    }
    // An earlier run may have deleted the Node already.
    if (report === null) continue
    if (report.length === 0) delete kept[id]
    else kept[id] = { at: now(), entries: report }
  }
  const { keptLabels: _earlier, ...rest } = resolved
  return { resolved: Object.keys(kept).length === 0 ? rest : { ...rest, keptLabels: kept }, findings }
}
