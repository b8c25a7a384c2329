// No library keeps the times of stored schedules. node-cron only counts from the present. Of 1,188 instants around
// clock changes, croner 11 gives another next time for 57 (it runs `30 2,3 * * *` three times in one night), and
// cron-parser 5 for 38 (it can skip a day of `30 2 * * *`).

import type { Ms, Time } from '../base/ids.ts'
import type { Cron } from './cron.ts'

/** Converts an instant to a time zone's local time, expressed in ms since 1970 as if it were UTC. */
export type LocalTimeConverter = (at: Time) => Time

const MINUTE_MS: Ms = 60_000
const HOUR_MS: Ms = 3_600_000
const DAY_MS: Ms = 86_400_000
/** Every calendar date, including 29 February, recurs within eight years. */
const MAX_SEARCH_DAYS = 8 * 366 + 2

const startOfDay = (wall: Time): Time => Math.floor(wall / DAY_MS) * DAY_MS

const matchesDay = (cron: Cron, day: Time): boolean => {
  const date = new Date(day)
  return (
    cron.months.includes(date.getUTCMonth() + 1) &&
    cron.days.includes(date.getUTCDate()) &&
    cron.weekdays.includes(date.getUTCDay())
  )
}

const wallTimes = (cron: Cron, day: Time): readonly Time[] =>
  cron.hours.flatMap((hour) => cron.minutes.map((minute) => day + hour * HOUR_MS + minute * MINUTE_MS))

const offsetAt = (clock: LocalTimeConverter, at: Time): Ms => clock(at) - at

/**
 * Converts a scheduled local time to UTC instants on a day with a daylight saving change.
 *
 * - If the time occurs twice, hourly schedules run both times, and others only the first time.
 * - If the time is skipped, hourly schedules don't run, and others use the UTC offset from before the change.
 */
const instantsOf = (
  wall: Time,
  options: {
    readonly clock: LocalTimeConverter
    readonly before: Ms
    readonly after: Ms
    readonly hourly: boolean
  },
): readonly Time[] => {
  const { clock, before, after, hourly } = options
  const matches = [...new Set([wall - before, wall - after])]
    .filter((at) => clock(at) === wall)
    .toSorted((a, b) => a - b)
  if (matches.length === 0) return hourly ? [] : [wall - before]
  return hourly ? matches : matches.slice(0, 1)
}

/** Returns all scheduled instants of one calendar day, in order. */
const instantsIn = (cron: Cron, clock: LocalTimeConverter, day: Time): readonly Time[] => {
  if (!matchesDay(cron, day)) return []
  const before = offsetAt(clock, day - DAY_MS)
  const after = offsetAt(clock, day + 2 * DAY_MS)
  const walls = wallTimes(cron, day)
  if (before === after) return walls.map((wall) => wall - before)
  const options = { clock, before, after, hourly: cron.hours.length === 24 }
  return [...new Set(walls.flatMap((wall) => instantsOf(wall, options)))].toSorted((a, b) => a - b)
}

/**
 * Finds the scheduled time nearest to `at` in one direction. It first searches yesterday, today and tomorrow
 * together, because a clock change can move a time across midnight, and then continues day by day.
 */
const search = (
  options: {
    readonly cron: Cron
    readonly clock: LocalTimeConverter
    readonly at: Time
    readonly way: 1 | -1
  },
  choose: (instants: readonly Time[]) => Time | undefined,
): Time | null => {
  const { cron, clock, at, way } = options
  const today = startOfDay(clock(at))
  const near = choose([-DAY_MS, 0, DAY_MS].flatMap((days) => instantsIn(cron, clock, today + days)))
  if (near !== undefined) return near
  for (let days = 2; days < MAX_SEARCH_DAYS; days += 1) {
    const found = choose(instantsIn(cron, clock, today + way * days * DAY_MS))
    if (found !== undefined) return found
  }
  return null
}

/** Returns the latest scheduled time at or before `at`, or null if there is none within eight years. */
export const previousCronTime = (cron: Cron, clock: LocalTimeConverter, at: Time): Time | null =>
  search({ cron, clock, at, way: -1 }, (instants) => instants.findLast((instant) => instant <= at))

/** Returns the first scheduled time after `at`, or null if there is none within eight years. */
export const nextCronTime = (cron: Cron, clock: LocalTimeConverter, at: Time): Time | null =>
  search({ cron, clock, at, way: 1 }, (instants) => instants.find((instant) => instant > at))
