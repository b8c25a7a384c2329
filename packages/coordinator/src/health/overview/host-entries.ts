import { isDeepStrictEqual } from 'node:util'
import type { HostId, HostOverview } from '@drover/protocol'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { buildHostEntry, hostEntrySourcesOf, type HostMembership } from './host-entry.ts'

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
    const [row, cached] = [state.hosts.get(id), cache.get(id)]
    if (row === undefined) return cache.delete(id)
    const sources = hostEntrySourcesOf(state, row, membership)
    if (cached?.sources.every((source, at) => source === sources[at]) === true) return false
    const fresh = buildHostEntry(state, row, membership)
    const entry = cached !== undefined && isDeepStrictEqual(cached.entry, fresh) ? cached.entry : fresh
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
