import { isDeepStrictEqual } from 'node:util'
import type { HostId, LiveHost } from '@drover/protocol'
import type { HostRow } from '../store/hosts.ts'
import type { World } from '../world/world.ts'
import { liveHost, type Part } from './live-host.ts'

/** A host's overview entry, and the inputs it was built from. */
type Made = {
  readonly row: HostRow
  readonly live: unknown
  readonly part: string | undefined
  readonly entry: LiveHost
}

/** Returns the overview entries of all hosts, after refreshing all of them or `only` the given ones. */
type HostEntries = (parts: ReadonlyMap<HostId, Part>, only?: Iterable<HostId>) => readonly LiveHost[]

/**
 * Caches the hosts' overview entries. A thousand hosts send about thirty reports per second, rarely with
 * changes, so entries and the list keep their identity while their content is unchanged.
 */
export const createHostEntries = (world: World): HostEntries => {
  const made = new Map<HostId, Made>()
  let entries: readonly LiveHost[] = []
  /** Refreshes one host's entry. Returns true if it changed or was removed. */
  const renew = (id: HostId, given: Part | undefined): boolean => {
    const [row, live, known] = [world.hosts.get(id), world.live.get(id), made.get(id)]
    if (row === undefined) return made.delete(id)
    const part = JSON.stringify(given)
    if (known?.row === row && known.live === live && known.part === part) return false
    const fresh = liveHost(world, row, given)
    const entry = known !== undefined && isDeepStrictEqual(known.entry, fresh) ? known.entry : fresh
    made.set(id, { row, live, part, entry })
    return entry === fresh
  }
  return (parts, only = new Set([...world.hosts.keys(), ...made.keys()])) => {
    const others = [...only].filter((id) => renew(id, parts.get(id)))
    if (others.length > 0) entries = [...made.values()].map(({ entry }) => entry)
    return entries
  }
}
