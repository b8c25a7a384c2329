import { type Finding, quorumOf, createMessage, isK3sRunning } from '@drover/protocol'
import { isRunActive } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isCurrentVoter, etcdReportsOf } from '../../fleet/state/etcd-reports.ts'
import { isHostOnline, memberHostsOf, type FleetState } from '../../fleet/state/fleet-state.ts'

const runsK3s = ({ facts }: HostRow): boolean => isK3sRunning(facts?.value.facts.k3s)

/**
 * Reports a cluster with too few running servers for an etcd quorum. It counts the servers that run k3s
 * instead of asking etcd, because k3s exits without a quorum. Reports nothing while a plan is being executed.
 * It also reports nothing if an online server has a healthy etcd voter, because the unreachable servers may
 * then still be running.
 */
export const findLostQuorum = (state: FleetState, cluster: ClusterRow, now: number): readonly Finding[] => {
  const {
    name,
    resolved: { roles },
  } = cluster
  const servers = memberHostsOf(state, roles).filter(
    ({ id, facts }) => roles[id] === 'server' && facts?.value.facts.k3s?.wasActive === true,
  )
  const missing = servers.filter((host) => !isHostOnline(state, host) || !runsK3s(host))
  const [left, quorum] = [servers.length - missing.length, quorumOf(servers.length)]
  if (left === 0 || left >= quorum || etcdReportsOf(state, cluster, now).some(isCurrentVoter)) return []
  const run = state.runs.get(name)
  if (run !== undefined && isRunActive(run)) return []
  const message = createMessage('finding.no-quorum', {
    cluster: name,
    left,
    servers: servers.length,
    quorum,
    hosts: missing.map((host) => host.name).join(', '),
  })
  return [{ level: 'asks', said: message, on: missing.map(({ id }) => id) }]
}
