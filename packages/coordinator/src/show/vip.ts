import type { Cluster, HostId } from '@drover/protocol'
import { isHeardOf } from '../core/planner/servers/facts.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { ownOf } from '../world/view.ts'
import { isHeard, type World } from '../world/world.ts'

/**
 * Returns the virtual IP and the online hosts that recently reported holding it, as of `now` (ms). Empty if
 * the spec has no virtual IP.
 */
export const showVip = (world: World, { spec, settled }: ClusterRow, now: number): Pick<Cluster, 'vip'> => {
  if (spec.vip === undefined) return {}
  const hosts = (Object.keys(settled.roles) as HostId[]).flatMap((id) => {
    const host = world.hosts.get(id)
    if (host === undefined || !isHeard(world, host)) return []
    const { own, seenAt } = ownOf(host)
    return own.vip.holds && isHeardOf({ seenAt }, now) ? [host.name] : []
  })
  return { vip: { address: spec.vip.address, hosts } }
}
