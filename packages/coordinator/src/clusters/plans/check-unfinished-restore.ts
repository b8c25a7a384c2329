import { createMessage, type Finding, type Plan } from '@drover/protocol'
import { backupsOfCluster } from '../../fleet/state/backups.ts'
import { type FleetState, memberHostsOf } from '../../fleet/state/fleet-state.ts'
import type { HostRow } from '../../store/hosts.ts'

const hasRunAsServer = ({ facts }: HostRow): boolean =>
  facts?.value.facts.k3s?.role === 'server' && facts.value.facts.k3s.wasActive

/**
 * A restore with `--onto` replaces the servers when it is approved. If it is then cancelled, no server has
 * the data, and a plan for the spec would start an empty cluster.
 */
export const findUnfinishedRestore = (state: FleetState, plan: Plan): readonly Finding[] => {
  const cluster = state.clusters.get(plan.cluster)
  if (cluster === undefined || plan.requests.length > 0) return []
  const { roles, incarnation } = cluster.settled
  const [server, ...others] = memberHostsOf(state, roles).filter(({ id }) => roles[id] === 'server')
  if (server === undefined || server.facts === null || others.length > 0) return []
  const backups = backupsOfCluster(state, cluster)
  const isUnfinished =
    !hasRunAsServer(server) &&
    backups.length > 0 &&
    backups.every(({ snapshot }) => snapshot.incarnation < incarnation)
  const message = createMessage('finding.restore-onto.unfinished', {
    cluster: cluster.name,
    host: server.name,
  })
  return isUnfinished ? [{ level: 'fatal', said: message, on: [] }] : []
}
