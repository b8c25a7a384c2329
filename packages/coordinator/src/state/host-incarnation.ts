import type { HostId, ResolvedConfig } from '@drover/protocol'
import { deletionRequestOf } from '../core/planner/requests.ts'
import type { NamedConfig } from './token-holders.ts'
import { openRequests, type FleetState } from './fleet-state.ts'

/**
 * Returns the incarnation that a host reports for a cluster, or 0 if it isn't in that cluster. It is higher
 * than the database's if a snapshot was restored after the database backup was made.
 */
export const reportedIncarnationOf = ({ hosts }: FleetState, cluster: string, host: HostId): number => {
  const claim = hosts.get(host)?.facts?.value.facts.claim
  return claim?.cluster === cluster ? claim.incarnation : 0
}

/**
 * Returns the resolved config with the later incarnation that all its servers report. All must agree, because
 * a server of an earlier incarnation would lose its data.
 */
export const withHostIncarnation = (
  state: FleetState,
  { name, settled: resolved }: NamedConfig,
): ResolvedConfig => {
  const servers = (Object.keys(resolved.roles) as HostId[]).filter((id) => resolved.roles[id] === 'server')
  const [incarnation = 0, ...others] = new Set(servers.map((id) => reportedIncarnationOf(state, name, id)))
  return others.length === 0 && incarnation > resolved.incarnation ? { ...resolved, incarnation } : resolved
}

/** Returns the incarnation to put in an order. An approved deletion applies to the cluster in any incarnation. */
export const orderIncarnation = (
  state: FleetState,
  { name, settled: resolved }: NamedConfig,
  host: HostId,
): number => {
  const approved = state.cache.approved.get(name)?.content.requests ?? []
  const requests = openRequests(state, name).filter(({ id }) => approved.includes(id))
  return Math.max(
    resolved.incarnation,
    deletionRequestOf({ requests }) === undefined ? 0 : reportedIncarnationOf(state, name, host),
  )
}
