import { isDeepStrictEqual } from 'node:util'
import type { HostId, LiveHost } from '@drover/protocol'
import type { HostRow } from '../store/hosts.ts'
import type { World } from '../world/world.ts'
import { liveHost, type Part } from './live-host.ts'

/** An entry, and what it was made of. */
type Made = {
  readonly row: HostRow
  readonly live: unknown
  readonly part: string | undefined
  readonly entry: LiveHost
}

/** Gives the entries of all hosts, having looked again at all of them, or `only` at some. */
type HostEntries = (parts: ReadonlyMap<HostId, Part>, only?: Iterable<HostId>) => readonly LiveHost[]

/**
 * A thousand hosts report some thirty times a second, and hardly ever something new: an entry, and the list,
 * stay the same objects while they say the same.
 */
export const createHostEntries = (world: World): HostEntries => {
  const made = new Map<HostId, Made>()
  let entries: readonly LiveHost[] = []
  /** True where the entry of a host is another one now, or gone. */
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
