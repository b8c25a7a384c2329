import { isDeepStrictEqual } from 'node:util'
import type { ClusterOverview, HostId, HostOverview } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { type ClusterHealth, clusterHealthOf } from '../cluster-health.ts'
import { overviewConditionsOf } from '../conditions/responses.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { pendingPlansOf } from '../../fleet/state/pending-plans.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { buildClusterEntry, pendingPlanEntry } from './cluster-entry.ts'
import { buildHostEntry, hostEntrySourcesOf, type HostMembership } from './host-entry.ts'
import { hostMembershipsOf } from './membership.ts'
import { isSameSources } from '../../system/cache-entry.ts'

/** A host's overview entry, and the inputs it was built from. */
type CachedEntry = {
  readonly sources: readonly unknown[]
  readonly entry: HostOverview
}

/** Returns the overview entries of all hosts, after refreshing all of them or `only` the given ones. */
type HostEntries = (
  memberships: Pick<ReadonlyMap<HostId, HostMembership>, 'get'>,
  only?: Iterable<HostId>,
) => readonly HostOverview[]

/**
 * Caches the hosts' overview entries. A thousand hosts send about thirty reports per second, rarely with
 * changes, so entries and the list keep their identity while their content is unchanged.
 */
export const createHostEntryCache = (state: FleetState): HostEntries => {
  const cache = new Map<HostId, CachedEntry>()
  let entries: readonly HostOverview[] = []
  /** Refreshes one host's entry. Returns true if it changed or was removed. */
  const refresh = (id: HostId, membership: HostMembership | undefined): boolean => {
    const row = state.hosts.get(id)
    const cached = cache.get(id)
    if (row === undefined) return cache.delete(id)
    const sources = hostEntrySourcesOf(state, row, membership)
    if (cached !== undefined && isSameSources(cached.sources, sources)) return false
    const fresh = buildHostEntry(state, row, membership)
    const entry = reuse(cached?.entry, fresh)
    cache.set(id, { sources, entry })
    return entry === fresh
  }
  return (memberships, only) => {
    const ids = only ?? [...state.hosts.keys(), ...[...cache.keys()].filter((id) => !state.hosts.has(id))]
    const changed = [...ids].filter((id) => refresh(id, memberships.get(id)))
    if (changed.length > 0) entries = [...cache.values()].map(({ entry }) => entry)
    return entries
  }
}

type Deps = Pick<Context, 'db' | 'state' | 'now' | 'wallTime'>

/** The current cluster and host entries. An entry that wasn't rebuilt is the same object as last time. */
export type OverviewEntries = {
  readonly clusters: readonly ClusterOverview[]
  readonly hosts: readonly HostOverview[]
}

export type CachedCluster = {
  readonly health: ClusterHealth
  readonly entry: ClusterOverview
  readonly memberships: ReadonlyMap<HostId, HostMembership>
}

/** Keeps the objects that are unchanged, so that comparing and serialising the overview can skip them. */
const reuse = <T>(before: T | undefined, after: T): T =>
  before !== undefined && isDeepStrictEqual(before, after) ? before : after

/** Builds a cluster's entry and its hosts' memberships, reusing what is unchanged. */
export const refreshCluster = async (
  context: Deps,
  row: ClusterRow,
  { cached, pending }: { readonly cached: CachedCluster | undefined; readonly pending: string | null },
): Promise<CachedCluster> => {
  const health = clusterHealthOf(context, row, pending)
  const { view } = health
  const conditions = overviewConditionsOf(context, health)
  if (cached?.health.view === view) {
    const isSame = isDeepStrictEqual(cached.entry.conditions, conditions)
    return { ...cached, health, entry: isSame ? cached.entry : { ...cached.entry, conditions } }
  }
  const observed = { state: context.state, row, view, now: context.now() }
  const memberships = new Map(
    [...hostMembershipsOf(observed)].map(([id, one]) => [id, reuse(cached?.memberships.get(id), one)]),
  )
  const entry = await buildClusterEntry(context, observed, await pendingEntryOf(context, pending, cached))
  return { health, memberships, entry: reuse(cached?.entry, { ...entry, conditions }) }
}

const pendingEntryOf = async (
  context: Deps,
  plan: string | null,
  cached: CachedCluster | undefined,
): Promise<ClusterOverview['pending']> => {
  if (plan === null) return null
  return cached?.health.view.pending === plan ? cached.entry.pending : pendingPlanEntry(context, plan)
}

/** Builds the entries of one cluster and its hosts, at a cost that doesn't depend on the fleet. */
export const readClusterEntries = async (context: Deps, name: string): Promise<OverviewEntries> => {
  const pending = (await pendingPlansOf(context)).get(name) ?? null
  const row = context.state.clusters.get(name)
  if (row === undefined) return { clusters: [], hosts: [] }
  const { entry, memberships } = await refreshCluster(context, row, { cached: undefined, pending })
  const hosts = memberHostsOf(context.state, row.resolved.roles)
  return {
    clusters: [entry],
    hosts: hosts.map((host) => buildHostEntry(context.state, host, memberships.get(host.id))),
  }
}
