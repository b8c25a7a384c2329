import type { HostId, ResolvedConfig } from '@drover/protocol'
import { configuresHosts } from '../../core/run/purpose.ts'
import { isRunOver } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RequestRow } from '../../store/requests.ts'
import type { RunRow } from '../../store/runs.ts'
import type { FleetState } from './fleet-state.ts'
import { hasCondition } from './host-conditions.ts'

/**
 * Whether a host is connected and has reported facts since its last boot. Facts from before a reboot are out
 * of date.
 */
export const isHostOnline = ({ live }: FleetState, { id, facts }: HostRow): boolean => {
  const { online, boot } = live.get(id) ?? {}
  return online === true && (facts?.boot === undefined || boot === undefined || facts.boot === boot)
}

/** False for a host that has been removed. */
export const isOffline = (state: FleetState, id: HostId): boolean => {
  const host = state.hosts.get(id)
  return host !== undefined && !isHostOnline(state, host)
}

/** Returns the cluster in which a host has a role, or null. */
export const clusterOfHost = ({ clusters }: FleetState, host: HostId): ClusterRow | null =>
  clusters.where('host', host)[0] ?? null

export const memberIdsIn = (roles: ResolvedConfig['roles']): HostId[] => Object.keys(roles) as HostId[]

export const serverIdsIn = (roles: ResolvedConfig['roles']): HostId[] =>
  memberIdsIn(roles).filter((id) => roles[id] === 'server')

/**
 * Returns the run in front unless it has ended. This is for the code that starts, steers and stops runs.
 * Other work asks `mayGoAhead`.
 */
export const openRunOf = ({ runs }: Pick<FleetState, 'runs'>, cluster: string): RunRow | null => {
  const run = runs.get(cluster)
  return run?.endedAt === null ? run : null
}

export const recentRunsOf = ({ recentRuns }: FleetState, cluster: string): readonly RunRow[] =>
  recentRuns.get(cluster) ?? []

/** Returns all open runs of a cluster. The last one is in front. */
export const openRunsOf = (state: FleetState, cluster: string): readonly RunRow[] =>
  recentRunsOf(state, cluster).filter(({ endedAt }) => endedAt === null)

/** Whether a run is open, or could be opened again. */
export const mayContinue = (state: FleetState, { id, cluster }: RunRow): boolean =>
  recentRunsOf(state, cluster).some((run) => run.id === id && !isRunOver(run))

/** Returns the run that serves the cluster's recovery, if it has one. */
export const recoveryRunOf = (state: FleetState, cluster: string): RunRow | undefined =>
  recentRunsOf(state, cluster).findLast(({ kind }) => configuresHosts(kind))

const inHostOrder = (
  { hosts, cache: { hostPositions } }: FleetState,
  ids: readonly HostId[],
): readonly HostId[] => {
  const known = ids.filter((id) => hosts.has(id))
  if (!known.every((id) => hostPositions.has(id))) {
    hostPositions.clear()
    for (const id of hosts.keys()) hostPositions.set(id, hostPositions.size)
  }
  return known.toSorted((a, b) => (hostPositions.get(a) ?? 0) - (hostPositions.get(b) ?? 0))
}

/** Returns the hosts that have a role, in the order of the state's host map. */
export const memberHostsOf = (state: FleetState, roles: ResolvedConfig['roles']): readonly HostRow[] => {
  const { hosts, cache } = state
  let ids = cache.members.get(roles)
  if (ids === undefined) {
    const all = memberIdsIn(roles)
    ids = inHostOrder(state, all)
    if (ids.length === all.length) cache.members.set(roles, ids)
  }
  return ids.map((id) => hosts.get(id)).filter((host) => host !== undefined)
}

export const serverHostsOf = (state: FleetState, roles: ResolvedConfig['roles']): readonly HostRow[] =>
  memberHostsOf(state, roles).filter(({ id }) => roles[id] === 'server')

/** Whether two machines share this host's key and the operator hasn't yet confirmed which one is real. */
export const isCloned = (host: HostRow): boolean => hasCondition(host, 'cloned')

/**
 * Finds a host by name, or returns null. Its id works too, because a host knows its own id but not the name
 * that it was given here.
 */
export const hostByName = ({ hosts }: FleetState, name: string): HostRow | null =>
  hosts.where('name', name)[0] ?? hosts.get(name as HostId) ?? null

export const openRequests = (state: FleetState, cluster: string): RequestRow[] =>
  [...state.requests.values()].filter((request) => request.cluster === cluster && request.state === 'open')

/** Returns the cluster's open requests that its current run's plan has approved. */
export const approvedRequestsOf = (state: FleetState, cluster: string): RequestRow[] => {
  const approved = state.cache.approved.get(cluster)?.content.requests ?? []
  return openRequests(state, cluster).filter(({ id }) => approved.includes(id))
}

export const archOf = ({ inventory }: HostRow): 'amd64' | 'arm64' =>
  inventory.sections.hardware?.os.arch ?? 'amd64'
