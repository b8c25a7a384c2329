import { DATASTORE } from '../../host/read/datastore.ts'
import type { FactReader } from './reader.ts'

/**
 * Returns the IDs of the etcd members whose peer URL responds to this host, including its own. Returns null
 * if the host has no member.
 */
export const readPeers: FactReader<'peers'> = async (host) => {
  const members = (await host.files.has(DATASTORE.member)) ? await host.etcd.members() : null
  if (members === null) return null
  const hear = await Promise.all(members.map(({ peer }) => host.etcd.hears(peer)))
  return members.filter((_, index) => hear[index]).map(({ id }) => id)
}
