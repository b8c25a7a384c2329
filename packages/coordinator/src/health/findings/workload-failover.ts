import { createMessage, type Finding } from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { finding } from '../../core/planner/finding.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { isHostOnline, serverHostsOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** Reports where `workloadFailover` won't help. A Node counts as watched if at least one server can reach it. */
export const findFailoverGaps = (state: FleetState, { resolved }: ClusterRow): readonly Finding[] => {
  const servers = serverHostsOf(state, resolved.roles)
    .filter((host) => isHostOnline(state, host))
    .map((host) => ({ node: nodeNameOfHost(resolved, host), gaps: host.facts?.value.facts.failoverGaps }))
  const unwatched = [...new Set(servers.flatMap(({ gaps }) => gaps?.unwatched ?? []))].filter((name) =>
    servers.every(({ node, gaps }) => node === name || gaps?.unwatched.includes(name)),
  )
  const messages = [...new Set(servers.flatMap(({ gaps }) => gaps?.singleReplica ?? []))].map((name) =>
    createMessage('finding.failover-single-replica', { name }),
  )
  if (unwatched.length > 0)
    messages.push(createMessage('finding.failover-unwatched', { nodes: formatNameList(unwatched) }))
  return messages.map((message) => finding('note', message))
}
