import type { ClusterOverview, HostId } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { isSameSources } from '../../system/cache-entry.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { pendingPlansOf } from '../../fleet/state/pending-plans.ts'
import { isReconnecting } from '../../hosts/sessions/reconnecting.ts'
import { createYielder } from '../../system/map-yielding.ts'
import type { ClusterHealth } from '../cluster-health.ts'
import { healthSourcesOf } from './host-entry.ts'
import {
  type CachedCluster,
  createHostEntryCache,
  type OverviewEntries,
  refreshCluster,
} from './read-entries.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import { isChangingHosts } from '../../core/run/activity.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now' | 'wallTime' | 'startedAt'>

/** `changed` leaves out the clusters in which only time has passed. */
export type RefreshScope = 'all' | 'changed'

/** The overview's entries, which are refreshed cluster by cluster. */
export type EntryCache = {
  /** Whether a host's health, or a cluster's spec, run or pending plan, differs from the entries. */
  readonly hasChanges: () => Promise<boolean>
  /** Makes the next refresh include a cluster, whatever its scope. */
  readonly markChanged: (cluster: string) => void
  /** Refreshes of different scopes may overlap. */
  readonly refresh: (scope: RefreshScope) => Promise<OverviewEntries>
  readonly healthOf: (cluster: string) => ClusterHealth | undefined
}

/** Collects the hosts that have reported (`reported`), and those among them whose health may differ. */
const watchHosts = (state: FleetState): Record<'reported' | 'changed', Set<HostId>> => {
  const reported = new Set<HostId>()
  const changed = new Set<HostId>()
  const known = new Map<HostId, readonly unknown[]>()
  state.hostWatchers.add((id) => {
    const sources = healthSourcesOf(state, id)
    reported.add(id)
    if (isSameSources(known.get(id) ?? [], sources)) return
    changed.add(id)
    if (state.hosts.has(id)) known.set(id, sources)
    else known.delete(id)
  })
  return { reported, changed }
}

const takeAll = <T>(set: Set<T>): readonly T[] => {
  const all = [...set]
  set.clear()
  return all
}

type Plans = ReadonlyMap<string, string>

const ownSourcesOf = ({ clusters, runs }: FleetState, name: string, plans: Plans): readonly unknown[] => [
  clusters.get(name),
  runs.get(name),
  plans.get(name),
]

const affectedHosts = (before?: CachedCluster, after?: CachedCluster): readonly HostId[] =>
  before?.memberships === after?.memberships
    ? []
    : [before, after].flatMap((one) => [...(one?.memberships.keys() ?? [])])

export const createEntryCache = (context: Deps): EntryCache => {
  const { state } = context
  const hostsWith = createHostEntryCache(state)
  const { reported, changed } = watchHosts(state)
  const clusters = new Map<string, CachedCluster & { readonly sources: readonly unknown[] }>()
  const marked = new Set<string>()
  const memberships = {
    get: (id: HostId) => clusters.get(clusterOfHost(state, id)?.name ?? '')?.memberships.get(id),
  }
  const changedClusters = (plans: Plans): readonly string[] =>
    [...state.clusters.keys(), ...[...clusters.keys()].filter((name) => !state.clusters.has(name))].filter(
      (name) => !isSameSources(clusters.get(name)?.sources ?? [], ownSourcesOf(state, name, plans)),
    )
  const update = async (name: string, plans: Plans): Promise<void> => {
    const row = state.clusters.get(name)
    const cached = clusters.get(name)
    const sources = ownSourcesOf(state, name, plans)
    const next = row && (await refreshCluster(context, row, { cached, pending: plans.get(name) ?? null }))
    // An overlapping refresh may have stored a newer result meanwhile.
    if (clusters.get(name) !== cached) return update(name, plans)
    if (next === undefined) clusters.delete(name)
    else clusters.set(name, { ...next, sources })
    for (const id of affectedHosts(cached, next)) reported.add(id)
  }
  /**
   * After the coordinator starts, evaluating a cluster each time that one of its hosts reconnects would delay
   * the other hosts.
   */
  const canWait = (name: string): boolean =>
    clusters.has(name) && isReconnecting(context, name) && !isChangingHosts(clusterActivityOf(state, name))
  return {
    hasChanges: async () =>
      changed.size + marked.size > 0 || changedClusters(await pendingPlansOf(context)).length > 0,
    markChanged: (cluster) => void marked.add(cluster),
    refresh: async (scope) => {
      const plans = await pendingPlansOf(context)
      const yieldIfDue = createYielder()
      const others =
        scope === 'all'
          ? [...state.clusters.keys()]
          : [...takeAll(marked), ...takeAll(changed).flatMap((id) => clusterOfHost(state, id)?.name ?? [])]
      for (const name of new Set([...changedClusters(plans), ...others.filter((one) => !canWait(one))])) {
        await update(name, plans)
        await yieldIfDue()
      }
      const only = takeAll(reported)
      return {
        clusters: [...state.clusters.keys()].flatMap(
          (name): ClusterOverview | [] => clusters.get(name)?.entry ?? [],
        ),
        hosts: hostsWith(memberships, scope === 'all' ? undefined : only),
      }
    },
    healthOf: (name) => clusters.get(name)?.health,
  }
}
