import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { heardByOthers, toldBy } from './etcd-told.ts'
import { seenByServers } from './view.ts'
import type { World } from './world.ts'

/**
 * Returns the evidence that a host is alive even if its Drover agent is unreachable: its Node is Ready
 * (`node`), or other members reach its etcd (`member`). Null if there is none.
 */
export const stillHeard = (
  world: World,
  { cluster, host }: { readonly cluster: ClusterRow; readonly host: HostRow },
  now: number,
): 'node' | 'member' | null => {
  if (seenByServers(world, cluster).nodeOf(host) === 'ready') return 'node'
  const told = toldBy(world, cluster, now)
  const own = told.find((one) => one.host.id === host.id)
  return own !== undefined && heardByOthers(told, own.etcd.id) === true ? 'member' : null
}
