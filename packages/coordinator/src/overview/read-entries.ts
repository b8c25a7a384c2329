import { isDeepStrictEqual } from 'node:util'
import type { ClusterResponse, HostId, ClusterOverview, HostOverview } from '@drover/protocol'
import type { Context } from '../context/context.ts'
import { conditionsOfView } from '../conditions/current.ts'
import { overviewConditionsOf } from '../conditions/responses.ts'
import { cachedClusterView } from '../views/cached-clusters.ts'
import { readPendingPlans } from '../store/plans.ts'
import { createHostEntryCache } from './host-entries.ts'
import { buildClusterEntry, pendingPlanEntry } from './cluster-entry.ts'
import type { HostMembership } from './host-entry.ts'
import { hostMembershipsOf, runningStepsByHost } from './membership.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now' | 'wallTime'>

/** The current cluster and host entries. An entry that wasn't rebuilt is the same object as last time. */
export type OverviewEntries = {
  readonly clusters: readonly ClusterOverview[]
  readonly hosts: readonly HostOverview[]
}

type CachedCluster = {
  readonly view: ClusterResponse
  readonly entry: ClusterOverview
  readonly memberships: ReadonlyMap<HostId, HostMembership>
}

const refreshClusters = async (
  context: Deps,
  before: ReadonlyMap<string, CachedCluster>,
): Promise<ReadonlyMap<string, CachedCluster>> => {
  const { state } = context
  const plans = new Map<string, ClusterOverview['pending']>()
  const pending = await readPendingPlans(context.db)
  for (const [name, id] of pending) {
    const cached = before.get(name)
    plans.set(name, cached?.view.pending === id ? cached.entry.pending : await pendingPlanEntry(context, id))
  }
  const [now, steps] = [context.now(), runningStepsByHost(state)]
  const entries = [...state.clusters].map(async ([name, row]): Promise<readonly [string, CachedCluster]> => {
    const view = cachedClusterView(state, row, { now, pending: pending.get(name) ?? null })
    const cached = before.get(name)
    const conditions = overviewConditionsOf(context, conditionsOfView(context, row, view))
    if (cached?.view === view)
      return isDeepStrictEqual(cached.entry.conditions, conditions)
        ? [name, cached]
        : [name, { ...cached, entry: { ...cached.entry, conditions } }]
    const observed = { state, row, view, now }
    const memberships = hostMembershipsOf(observed, steps)
    return [
      name,
      {
        view,
        memberships,
        entry: { ...(await buildClusterEntry(context, observed, plans.get(name) ?? null)), conditions },
      },
    ]
  })
  return new Map(await Promise.all(entries))
}

const k3sStatesOf = (hosts: readonly HostOverview[]): string =>
  JSON.stringify(hosts.map(({ k3s, fatal }) => [k3s, fatal]))

/**
 * Returns a function that refreshes the overview's entries. Refreshing `only` some hosts reuses the cluster
 * entries and is cheap, unless a k3s has changed its state, which changes its cluster's conditions.
 */
export const createOverviewEntryReader = (
  context: Deps,
): ((only?: ReadonlySet<HostId>) => Promise<OverviewEntries>) => {
  const hostsWith = createHostEntryCache(context.state)
  let clusters: ReadonlyMap<string, CachedCluster> = new Map()
  let memberships: ReadonlyMap<HostId, HostMembership> = new Map()
  let entries: readonly ClusterOverview[] = []
  let hosts: readonly HostOverview[] = []
  return async (only) => {
    if (only !== undefined) {
      const before = hosts
      hosts = hostsWith(memberships, only)
      if (hosts === before || k3sStatesOf(hosts) === k3sStatesOf(before)) return { clusters: entries, hosts }
    }
    clusters = await refreshClusters(context, clusters)
    memberships = new Map([...clusters.values()].flatMap((one) => [...one.memberships]))
    entries = [...clusters.values()].map(({ entry }) => entry)
    hosts = hostsWith(memberships)
    return { clusters: entries, hosts }
  }
}
