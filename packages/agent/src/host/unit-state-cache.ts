import type { HostReader } from './host.ts'
import { absolutePath } from './path.ts'
import { HOST_PATHS } from './read/k3s-markers.ts'
import type { UnitState } from './units.ts'

/**
 * How long a cached state is reused, by the unit's sub-state. Starting units expire sooner, because an
 * adopted k3s may come up without touching the marker file.
 */
const MAX_AGE_MS: Readonly<Record<string, number>> = { running: 10_000, start: 3_000 }

type Entry = { readonly state: UnitState; readonly until: number; readonly marker: number | undefined }

export type UnitStateCache = { readonly state: HostReader['units']['state']; readonly clear: () => void }

/**
 * Caches unit states, because each query to systemd starts a process. An entry is dropped when the unit's
 * main process exits or k3s comes up. Steps don't use the cache, because its `enabled` value may be ten
 * seconds old.
 */
export const createUnitStateCache = (
  { units, files }: Pick<HostReader, 'units' | 'files'>,
  monotonic = (): number => performance.now(),
): UnitStateCache => {
  const entries = new Map<string, Entry>()
  const state = async (unit: string): Promise<UnitState> => {
    const at = monotonic()
    const marker = (await files.stat(HOST_PATHS.wasActive))?.modifiedMs
    for (const [name, entry] of entries)
      if (at >= entry.until || entry.marker !== marker) entries.delete(name)
    const known = entries.get(unit)?.state
    if (known?.pid !== undefined && (await files.has(absolutePath(`/proc/${String(known.pid)}`))))
      return known
    const read = await units.state(unit)
    entries.set(unit, { state: read, until: at + (MAX_AGE_MS[read.sub] ?? 0), marker })
    return read
  }
  return { state, clear: () => entries.clear() }
}
