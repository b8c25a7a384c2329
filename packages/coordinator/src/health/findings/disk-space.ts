import { type Finding, createMessage, type Time } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FreeSpaceSample } from '../../fleet/state/free-space.ts'
import { memberHostsOf, type FleetState } from '../../fleet/state/fleet-state.ts'
import { formatUtcDate } from '../../system/format-date.ts'
import { largestReclaimableData } from './reclaimable-data.ts'

const DAY_MS = 86_400_000
const NOTICE_MS = 30 * DAY_MS
const URGENT_MS = 7 * DAY_MS
/** Fewer daily samples than this can't show a trend. */
const MIN_SAMPLES = 4

const medianOf = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0

/**
 * Predicts when a disk will be full from its median daily change, so that a single large image doesn't count
 * as a trend. Returns null if it isn't filling up or there are too few samples.
 */
export const predictDiskFullAt = (samples: readonly FreeSpaceSample[]): Time | null => {
  const last = samples.at(-1)
  if (last === undefined || samples.length < MIN_SAMPLES) return null
  const perMs = samples.slice(1).map(([at, free], index) => {
    const [before, was] = samples[index] ?? [at, free]
    return (free - was) / Math.max(1, at - before)
  })
  const change = medianOf(perMs)
  return change >= 0 ? null : Math.round(last[0] + last[1] / -change)
}

/** Reports each host of a cluster whose disk will be full within 30 days of `now` (ms). */
export const findFillingDisks = (
  state: FleetState,
  { settled: { roles } }: ClusterRow,
  now: Time,
): readonly Finding[] =>
  state.freeSpace.size === 0
    ? []
    : memberHostsOf(state, roles).flatMap(({ id, name, inventory }) => {
        const at = predictDiskFullAt(state.freeSpace.get(id) ?? [])
        const { data } = inventory.sections.state ?? {}
        if (at === null || at > now + NOTICE_MS || data === undefined) return []
        const args = {
          host: name,
          path: data.path,
          free: data.freeMb,
          date: formatUtcDate(Math.max(at, now)),
        }
        const old = largestReclaimableData(inventory.sections.state?.traits?.oldData)
        const message =
          old === null
            ? createMessage('finding.disk-fills', args)
            : createMessage('finding.disk-fills-old', { ...args, ...old })
        return [{ level: at < now + URGENT_MS ? 'asks' : 'note', said: message, on: [id] }]
      })
