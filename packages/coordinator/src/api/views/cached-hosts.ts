import { type HostResponse, type HostId, STALE_AFTER_MS } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { type CacheEntry, validCacheEntry } from '../../system/cache-entry.ts'
import { isAbsenceExpected } from '../../hosts/sessions/expected-absence.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { lastSeenOf, createHostViewBuilder } from './host.ts'
import { isPoweredOff } from '../../fleet/state/host-power.ts'

/**
 * Returns a cache key for the servers' reports on a cluster's Nodes. It is the same object while those
 * reports are unchanged.
 */
const nodeReportsKey = ({ hosts, live, cache }: FleetState, cluster: ClusterRow): CacheEntry<null> => {
  const { roles } = cluster.resolved
  const servers = (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server')
  const sources = [cluster, ...servers.flatMap((id) => [hosts.get(id), live.get(id)])]
  const cached = validCacheEntry(cache.observations.get(cluster.name), sources, 0)
  if (cached !== null) return cached
  const key = { sources, from: 0, to: Infinity, made: null }
  cache.observations.set(cluster.name, key)
  return key
}

/** Returns when (ms) one of the host's reports next goes stale. */
const cacheExpiryOf = ({ inventory, facts }: HostRow, now: number): number =>
  Math.min(
    ...[
      ...Object.values(inventory.seenAt).map((at) => at + STALE_AFTER_MS.inventory + 1),
      (facts?.seenAt ?? 0) + STALE_AFTER_MS.host + 1,
    ].filter((at) => at > now),
  )

/**
 * Returns a function that builds host API responses and caches them. It returns the same object while a host
 * is unchanged, so polling a list of a thousand is cheap.
 */
export const createCachedHostViewBuilder = (
  state: FleetState,
  now: number,
): ((host: HostRow) => HostResponse) => {
  const buildView = createHostViewBuilder(state, now)
  const keys = new Map<ClusterRow, CacheEntry<null>>()
  const keyOf = (cluster: ClusterRow): CacheEntry<null> =>
    keys.getOrInsertComputed(cluster, () => nodeReportsKey(state, cluster))
  return (host) => {
    const cluster = clusterOfHost(state, host.id)
    const sources = [
      host,
      state.live.get(host.id),
      cluster === null ? null : keyOf(cluster),
      isAbsenceExpected(state, host.id, now),
      isPoweredOff(state, host.id, now),
    ]
    const cached = validCacheEntry(state.cache.hosts.get(host.id), sources, now)
    const lastSeen = lastSeenOf(state, host, now)
    if (cached?.made.lastSeen === lastSeen) return cached.made
    const view = cached === null ? buildView(host) : { ...cached.made, lastSeen }
    const to = cached?.to ?? cacheExpiryOf(host, now)
    state.cache.hosts.set(host.id, { sources, from: now, to, made: view })
    return view
  }
}
