import { type Host, type HostId, STALE_AFTER } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { type Kept, stillGood } from '../world/kept.ts'
import { clusterOf, type World } from '../world/world.ts'
import { lastSeenOf, showHosts } from './host.ts'

/**
 * Returns a cache key for the servers' reports on a cluster's Nodes. It is the same object while those
 * reports are unchanged.
 */
const sightOf = ({ hosts, live, known }: World, cluster: ClusterRow): Kept<null> => {
  const { roles } = cluster.settled
  const servers = (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server')
  const sources = [cluster, ...servers.flatMap((id) => [hosts.get(id), live.get(id)])]
  const before = stillGood(known.sights.get(cluster.name), sources, 0)
  if (before !== null) return before
  const sight = { sources, from: 0, to: Infinity, made: null }
  known.sights.set(cluster.name, sight)
  return sight
}

/** Returns when (ms) one of the host's reports next goes stale. */
const endOf = ({ inventory, facts }: HostRow, now: number): number =>
  Math.min(
    ...[
      ...Object.values(inventory.seenAt).map((at) => at + STALE_AFTER.inventory + 1),
      (facts?.seenAt ?? 0) + STALE_AFTER.host + 1,
    ].filter((at) => at > now),
  )

/**
 * A cached {@link createHostViewer}. It returns the same object while a host is unchanged, so polling a list
 * of a thousand is cheap.
 */
export const showKnownHosts = (world: World, now: number): ((host: HostRow) => Host) => {
  const show = showHosts(world, now)
  const sights = new Map<ClusterRow, Kept<null>>()
  const sightIn = (cluster: ClusterRow): Kept<null> => {
    const sight = sights.get(cluster) ?? sightOf(world, cluster)
    sights.set(cluster, sight)
    return sight
  }
  return (host) => {
    const cluster = clusterOf(world, host.id)
    const sources = [host, world.live.get(host.id), cluster === null ? null : sightIn(cluster)]
    const before = stillGood(world.known.hosts.get(host.id), sources, now)
    const lastSeen = lastSeenOf(world, host, now)
    if (before?.made.lastSeen === lastSeen) return before.made
    const made = before === null ? show(host) : { ...before.made, lastSeen }
    const to = before?.to ?? endOf(host, now)
    world.known.hosts.set(host.id, { sources, from: now, to, made })
    return made
  }
}
