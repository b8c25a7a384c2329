import { isDeepStrictEqual } from 'node:util'
import type { HostId, LiveHost } from '@drover/protocol'
import type { HostRow } from '../store/hosts.ts'
import type { World } from '../world/world.ts'
import { liveHost, type Part } from './live-host.ts'

/** An entry, and what it was made of. */
type Made = {
  readonly row: HostRow
  readonly live: unknown
  readonly part: unknown
  readonly entry: LiveHost
}

/**
 * Gives a way to get the entries of all hosts again and again. A thousand hosts report some thirty times a
 * second, and hardly ever something new: an entry, and the list, stay the same objects while they say the
 * same.
 */
export const createHostEntries = (
  world: World,
): ((parts: ReadonlyMap<HostId, Part>) => readonly LiveHost[]) => {
  const made = new Map<HostId, Made>()
  let entries: readonly LiveHost[] = []
  /** True where the entry of a host is another one now. */
  const renew = (row: HostRow, part: Part | undefined): boolean => {
    const known = made.get(row.id)
    const live = world.live.get(row.id)
    if (known?.row === row && known.live === live && known.part === part) return false
    const fresh = liveHost(world, row, part)
    const entry = known !== undefined && isDeepStrictEqual(known.entry, fresh) ? known.entry : fresh
    made.set(row.id, { row, live, part, entry })
    return entry === fresh
  }
  return (parts) => {
    let isOther = false
    for (const row of world.hosts.values()) if (renew(row, parts.get(row.id))) isOther = true
    if (!isOther && made.size === world.hosts.size) return entries
    for (const id of made.keys()) if (!world.hosts.has(id)) made.delete(id)
    entries = [...made.values()].map(({ entry }) => entry)
    return entries
  }
}
