import {
  type ClusterResponse,
  parseCron,
  parseStrictJson,
  nextCronTime,
  type Schedule,
  ScheduleSchema,
  wallClockOf,
} from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'

/**
 * Builds the view of the schedules that a cluster's servers last reported, each with its next run after `now`
 * (ms).
 */
export const schedulesView = (
  state: FleetState,
  cluster: ClusterRow,
  now: number,
): ClusterResponse['schedules'] =>
  memberIdsIn(cluster.resolved.roles).flatMap((id) => {
    const fact = state.hosts.get(id)?.facts?.value.facts.schedule ?? null
    if (fact === null) return []
    const host = hostNameOf(state, id)
    return parseSchedules(state, fact.text).map(({ name, cron, timeZone, keep, offsetS = 0 }) => ({
      host,
      name,
      cron,
      timeZone,
      keep,
      offsetS,
      lastAt: fact.fired[name] ?? null,
      nextAt: nextDueAt(state, { cron, timeZone }, now),
    }))
  })

/**
 * Limits the cached schedule texts and cron expressions. A fleet has only a few, but a malicious host could
 * send any number.
 */
const MAX_CACHE_ENTRIES = 1_000

const cacheValue = <T>(cache: Map<string, T>, key: string, value: T): T => {
  if (cache.size >= MAX_CACHE_ENTRIES) cache.clear()
  cache.set(key, value)
  return value
}

/** Parses a host's reported schedules. Invalid text yields none. */
const parseSchedules = ({ cache }: FleetState, text: string): readonly Schedule[] => {
  const cached = cache.schedules.get(text)
  if (cached !== undefined) return cached
  const parsed = parseStrictJson(text)
  const read = ScheduleSchema.array().safeParse(parsed.ok ? parsed.value : null)
  return cacheValue(cache.schedules, text, read.success ? read.data : [])
}

/**
 * Returns when a schedule runs next. The result is cached until that time has passed, because the time zone
 * conversion is slow to set up.
 */
const nextDueAt = (
  { cache }: FleetState,
  { cron, timeZone }: Pick<Schedule, 'cron' | 'timeZone'>,
  now: number,
): number | null => {
  const key = `${cron} ${timeZone}`
  const cached = cache.due.get(key)
  if (cached !== undefined && cached.from <= now && (cached.next === null || now < cached.next))
    return cached.next
  const read = parseCron(cron)
  const clock = wallClockOf(timeZone)
  const next = read === null || clock === null ? null : nextCronTime(read, clock, now)
  return cacheValue(cache.due, key, { from: now, next }).next
}
