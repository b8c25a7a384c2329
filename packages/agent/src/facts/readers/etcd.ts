import type { EtcdFact } from '@drover/protocol'
import type { EtcdDatabaseSpace } from '../../core/etcd/responses.ts'
import { MIB } from '../../core/disk-space.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import type { FactReader } from './reader.ts'

const mb = (bytes: number): number => Math.round(bytes / MIB)

const spaceOf = ({ used, disk, quota, full }: EtcdDatabaseSpace): NonNullable<EtcdFact['space']> => ({
  usedMb: mb(used),
  diskMb: mb(disk),
  ...(quota === null ? {} : { quotaMb: Math.max(1, mb(quota)) }),
  full: full.length > 0,
})

/**
 * Reads this host's etcd member, if it has one. The queries run in parallel, so a hung member costs one
 * timeout.
 */
export const readEtcdMemberFact: FactReader<'etcd'> = async (host) => {
  if (!(await host.files.has(DATASTORE_PATHS.member))) return null
  const [status, healthy, members] = await Promise.all([
    host.etcd.status(),
    host.etcd.isHealthy(),
    host.etcd.members(),
  ])
  if (status === null) return null
  const { id, learner, leader, raftIndex, space, corrupt } = status
  return {
    id,
    member: learner ? 'learner' : 'voter',
    healthy,
    leader,
    raftIndex,
    members: learner ? null : members,
    space: spaceOf(space),
    ...(corrupt === undefined ? {} : { corrupt }),
  }
}

/**
 * Returns the IDs of the etcd members whose peer URL responds to this host, including its own. Returns null
 * if the host has no member.
 */
export const readReachableEtcdPeers: FactReader<'peers'> = async (host) => {
  const members = (await host.files.has(DATASTORE_PATHS.member)) ? await host.etcd.members() : null
  if (members === null) return null
  const reachable = await Promise.all(members.map(({ peer }) => host.etcd.canReachPeer(peer)))
  return members.filter((_, index) => reachable[index]).map(({ id }) => id)
}
