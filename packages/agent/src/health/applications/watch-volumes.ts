import type { ApplicationProblem } from '@drover/protocol/health'
import { LonghornVolumeSchema, volumeFaultOf } from '../../core/kubernetes/longhorn.ts'
import { LONGHORN_API } from '../../host/read/longhorn.ts'
import { readItems, readRows } from './lists.ts'
import { createFirstSightings, type Watcher } from './watcher.ts'

const PATH = `${LONGHORN_API}/volumes` as const

/** Watches the robustness of Longhorn's volumes. That of a detached volume is `unknown`. */
export const createVolumeWatcher = (): Watcher => {
  const sight = createFirstSightings()
  return async ({ api, now }): Promise<readonly ApplicationProblem[]> => {
    const rows = await readRows(api, PATH)
    const areFine = rows?.every((row) => ['healthy', 'unknown'].includes(row('Robustness'))) === true
    const volumes = (areFine ? [] : await readItems(api, PATH, LonghornVolumeSchema)).filter(({ status }) =>
      ['degraded', 'faulted'].includes(status?.robustness ?? ''),
    )
    const keyOf = ({ metadata, status }: (typeof volumes)[number]): string =>
      `${metadata.name} ${status?.robustness ?? ''}`
    const sightingOf = sight(volumes.map(keyOf), now)
    return volumes.flatMap((volume) => {
      const { at, since } = sightingOf(keyOf(volume))
      const fault = volumeFaultOf(volume, { seenForMs: now - at, now: Date.now() })
      return fault === null ? [] : { ...fault, kind: 'Volume', since, isLasting: true }
    })
  }
}
