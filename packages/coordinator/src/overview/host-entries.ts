import { isDeepStrictEqual } from 'node:util'
import type { HostId, HostOverview } from '@drover/protocol'
import type { HostRow } from '../store/hosts.ts'
import type { FleetState } from '../state/fleet-state.ts'
import { buildHostEntry, type HostMembership } from './host-entry.ts'

/** A host's overview entry, and the inputs it was built from. */
type CachedEntry = {
  readonly row: HostRow
  readonly live: unknown
  readonly part: string | undefined
  readonly entry: HostOverview
}

/** Returns the overview entries of all hosts, after refreshing all of them or `only` the given ones. */
type HostEntries = (
  memberships: ReadonlyMap<HostId, HostMembership>,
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
    const [row, live, cached] = [state.hosts.get(id), state.live.get(id), cache.get(id)]
    if (row === undefined) return cache.delete(id)
    const part = JSON.stringify(membership)
    if (cached?.row === row && cached.live === live && cached.part === part) return false
    const fresh = buildHostEntry(state, row, membership)
    const entry = cached !== undefined && isDeepStrictEqual(cached.entry, fresh) ? cached.entry : fresh
    cache.set(id, { row, live, part, entry })
    return entry === fresh
  }
  return (memberships, only = new Set([...state.hosts.keys(), ...cache.keys()])) => {
    const changed = [...only].filter((id) => refresh(id, memberships.get(id)))
    if (changed.length > 0) entries = [...cache.values()].map(({ entry }) => entry)
    return entries
  }
}
