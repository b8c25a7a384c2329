import { createMessage, type Finding, type Plan } from '@drover/protocol'
import { backupsOfCluster } from '../../backups/snapshots/cluster-backups.ts'
import { finding } from '../../core/planner/finding.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { HostRow } from '../../store/hosts.ts'

export const hasRunAsServer = ({ facts }: HostRow): boolean =>
  facts?.value.facts.k3s?.role === 'server' && facts.value.facts.k3s.wasActive

/**
 * A restore with `--onto` replaces the servers when it is approved. If it is then cancelled, no server has
 * the data, and a plan for the spec would start an empty cluster.
 */
export const findUnfinishedRestore = (
  state: FleetState,
  plan: Pick<Plan, 'cluster' | 'requests'>,
): readonly Finding[] => {
  const cluster = state.clusters.get(plan.cluster)
  if (cluster === undefined || plan.requests.length > 0) return []
  const { roles, incarnation, seed } = cluster.resolved
  const servers = memberHostsOf(state, roles).filter(({ id }) => roles[id] === 'server')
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
