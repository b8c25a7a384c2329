// Finds plans that don't fit the snapshot restores that a cluster's servers have been through.
import { createMessage, type Finding, type Plan } from '@drover/protocol'
import { backupsOfCluster } from '../../backups/catalog/cluster-backups.ts'
import { finding } from '../../core/planner/finding.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { serverHostsOf } from '../../fleet/state/queries.ts'
import { reportedIncarnationOf } from '../../hosts/orders/host-incarnation.ts'
import type { HostRow } from '../../store/hosts.ts'

type PlannedConfig = Pick<Plan, 'cluster' | 'resolved' | 'requests'>

export const hasRunAsServer = ({ facts }: HostRow): boolean =>
  facts?.value.facts.k3s?.role === 'server' && facts.value.facts.k3s.wasActive

/**
 * A restore with `--onto` replaces the servers when it is approved. If it is then cancelled, no server has
 * the data, and a plan for the spec would start an empty cluster.
 */
const findUnfinishedRestore = (state: FleetState, plan: PlannedConfig): readonly Finding[] => {
  const cluster = state.clusters.get(plan.cluster)
  if (cluster === undefined || plan.requests.length > 0) return []
  const { roles, incarnation, seed } = cluster.resolved
  const servers = serverHostsOf(state, roles)
  const server = servers.find(({ id }) => id === seed)
  if (server === undefined || server.facts === null) return []
  const backups = backupsOfCluster(state, cluster)
  const isUnfinished =
    !servers.some(hasRunAsServer) &&
    backups.length > 0 &&
    backups.every(({ snapshot }) => snapshot.incarnation < incarnation)
  const message = createMessage('finding.restore-onto.unfinished', {
    cluster: cluster.name,
    host: server.name,
  })
  return isUnfinished ? [finding('fatal', message)] : []
}

/**
 * Returns a fatal finding if a server's restore counter (incarnation) is higher than the plan's, because the
 * server would refuse every step. For a restore plan, the counter from before the restore is used: a server
 * that already has the new value would wrongly count as restored.
 */
const findRestoredLater = (state: FleetState, plan: PlannedConfig): readonly Finding[] => {
  const { cluster, resolved, requests } = plan
  const stored = (requests.length > 0 ? state.clusters.get(cluster)?.resolved : null) ?? resolved
  const incarnation = Math.max(stored.incarnation, resolved.incarnation - 1)
  const host = serverHostsOf(state, resolved.roles).find(
    ({ id }) =>
      state.live.get(id)?.online === true && reportedIncarnationOf(state, cluster, id) > incarnation,
  )
  return host === undefined
    ? []
    : [finding('fatal', createMessage('finding.restored-later', { cluster, host: host.name }))]
}

export const findRestoreConflicts = (state: FleetState, plan: PlannedConfig): readonly Finding[] => [
  ...findRestoredLater(state, plan),
  ...findUnfinishedRestore(state, plan),
]
