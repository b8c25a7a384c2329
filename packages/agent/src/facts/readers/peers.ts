import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import type { FactReader } from './reader.ts'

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
