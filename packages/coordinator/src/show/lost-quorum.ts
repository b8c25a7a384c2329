import { type Finding, quorumOf, say } from '@drover/protocol'
import { isActive } from '../core/run/run.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { isVoting, toldBy } from '../world/etcd-told.ts'
import { isHeard, membersOf, type World } from '../world/world.ts'

const runsK3s = ({ facts }: HostRow): boolean =>
  ['starting', 'active'].includes(facts?.value.facts.k3s?.state ?? '')

/**
 * Reports a cluster with too few servers left to accept writes, unless a run is active. It doesn't rely on
 * etcd's status, because k3s exits without a quorum and its member stops responding. An unreachable host
 * isn't necessarily down, so at least one online server must be unable to vote.
 */
export const findLostQuorum = (world: World, cluster: ClusterRow, now: number): readonly Finding[] => {
  const {
    name,
    settled: { roles },
  } = cluster
  const servers = membersOf(world, roles).filter(
    ({ id, facts }) => roles[id] === 'server' && facts?.value.facts.k3s?.wasActive === true,
  )
  const gone = servers.filter((host) => !isHeard(world, host) || !runsK3s(host))
  const [left, quorum] = [servers.length - gone.length, quorumOf(servers.length)]
  if (left === 0 || left >= quorum || toldBy(world, cluster, now).some(isVoting)) return []
  const run = world.runs.get(name)
  if (run !== undefined && isActive(run)) return []
  const said = say('finding.no-quorum', {
    cluster: name,
    left,
    servers: servers.length,
    quorum,
    hosts: gone.map((host) => host.name).join(', '),
  })
  return [{ level: 'asks', said, on: gone.map(({ id }) => id) }]
}
