import {
  type Cluster,
  type HostId,
  parseCron,
  parseStrictJson,
  plannedAfter,
  type Schedule,
  ScheduleSchema,
  wallClockOf,
} from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { World } from '../world/world.ts'
import { nameOf } from '../world/name-of.ts'

/**
 * Builds the view of the schedules that a cluster's servers last reported, each with its next run after `now`
 * (ms).
 */
export const showSchedules = (world: World, cluster: ClusterRow, now: number): Cluster['schedules'] =>
  Object.keys(cluster.settled.roles).flatMap((key) => {
    const id = key as HostId
    const fact = world.hosts.get(id)?.facts?.value.facts.schedule ?? null
    if (fact === null) return []
    const host = nameOf(world, id)
    return schedulesIn(world, fact.text).map(({ name, cron, timeZone, keep, offsetS = 0 }) => ({
      host,
      name,
      cron,
      timeZone,
      keep,
      offsetS,
      lastAt: fact.fired[name] ?? null,
      nextAt: nextOf(world, { cron, timeZone }, now),
    }))
  })

/**
 * Limits the cached schedule texts and cron expressions. A fleet has only a few, but a malicious host could
 * send any number.
 */
const MOST = 1_000

const remember = <T>(known: Map<string, T>, key: string, value: T): T => {
  if (known.size >= MOST) known.clear()
  known.set(key, value)
  return value
}

/** Parses a host's reported schedules. Invalid text yields none. */
const schedulesIn = ({ known }: World, text: string): readonly Schedule[] => {
  const before = known.schedules.get(text)
  if (before !== undefined) return before
  const parsed = parseStrictJson(text)
  const read = ScheduleSchema.array().safeParse(parsed.ok ? parsed.value : null)
  return remember(known.schedules, text, read.success ? read.data : [])
}

/**
 * Returns a schedule's next run time, cached until it has passed, because building a time zone's clock is
 * slow.
 */
const nextOf = (
  { known }: World,
  { cron, timeZone }: Pick<Schedule, 'cron' | 'timeZone'>,
  now: number,
): number | null => {
  const key = `${cron} ${timeZone}`
  const before = known.due.get(key)
  if (before !== undefined && before.from <= now && (before.next === null || now < before.next))
    return before.next
  const [read, clock] = [parseCron(cron), wallClockOf(timeZone)]
  const next = read === null || clock === null ? null : plannedAfter(read, clock, now)
  return remember(known.due, key, { from: now, next }).next
}
