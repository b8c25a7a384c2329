import { type Finding, say, type Time } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { FreeSpace } from '../world/free-space.ts'
import { membersOf, type World } from '../world/world.ts'
import { dayOf } from '../day-of.ts'
import { largestOld } from './largest-old.ts'

const DAY = 86_400_000
const SOON = 30 * DAY
const URGENT = 7 * DAY
/** Fewer daily samples than this can't show a trend. */
const FEWEST = 4

const medianOf = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0

/**
 * Predicts when a disk will be full from its median daily change, so that a single large image doesn't count
 * as a trend. Returns null if it isn't filling up or there are too few samples.
 */
export const fullAt = (known: readonly FreeSpace[]): Time | null => {
  const last = known.at(-1)
  if (last === undefined || known.length < FEWEST) return null
  const perMs = known.slice(1).map(([at, free], index) => {
    const [before, was] = known[index] ?? [at, free]
    return (free - was) / Math.max(1, at - before)
  })
  const change = medianOf(perMs)
  return change >= 0 ? null : Math.round(last[0] + last[1] / -change)
}

/** Reports each host of a cluster whose disk will be full within 30 days of `now` (ms). */
export const findFillingDisks = (
  world: World,
  { settled: { roles } }: ClusterRow,
  now: Time,
): readonly Finding[] =>
  world.freeSpace.size === 0
    ? []
    : membersOf(world, roles).flatMap(({ id, name, inventory }) => {
        const at = fullAt(world.freeSpace.get(id) ?? [])
        const { data } = inventory.sections.state ?? {}
        if (at === null || at > now + SOON || data === undefined) return []
        const about = {
          host: name,
          path: data.path,
          free: data.freeMb,
          date: dayOf(Math.max(at, now)),
        }
        const old = largestOld(inventory.sections.state?.traits?.oldData)
        const said =
          old === null
            ? say('finding.disk-fills', about)
            : say('finding.disk-fills-old', { ...about, ...old })
        return [{ level: at < now + URGENT ? 'asks' : 'note', said, on: [id] }]
      })
