import * as z from 'zod'
import type { Time } from '../base/ids.ts'
import { type Cron, parseCron } from './cron.ts'
import { nextCronTime, previousCronTime, type LocalTimeConverter } from './cron-times.ts'

const DAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'] as const
const DAY = `(?:${DAYS.join('|')})`
const DAY_RANGE = `${DAY}(?:-${DAY})?`
const CLOCK = '(\\d{1,2}):(\\d\\d)'
const WINDOW_PATTERN = new RegExp(`^(?:(${DAY_RANGE}(?:,${DAY_RANGE})*) )?${CLOCK}-${CLOCK}$`, 'i')

/**
 * A time window as two cron schedules. `opens` fires on the window's weekdays. `closes` fires every day,
 * because a window can end after midnight.
 */
type Window = { readonly opens: Cron; readonly closes: Cron }

const dayOf = (name: string): number => DAYS.findIndex((day) => day === name.toLowerCase())

/** Expands a range of weekdays. `Fri-Mon` wraps around the end of the week. */
const daysOf = (range: string): readonly number[] => {
  const [first = '', last = first] = range.split('-')
  const count = (dayOf(last) - dayOf(first) + 7) % 7
  return Array.from({ length: count + 1 }, (_, at) => (dayOf(first) + at) % 7)
}

const timeOf = (hour: string | undefined, minute: string | undefined): string =>
  `${String(Number(minute))} ${String(Number(hour))} * *`

/**
 * Parses `Sat 02:00-05:00`, `Mon-Fri 22:00-04:00` or, for every day, `02:00-05:00`. Returns null if the text
 * is invalid. An end time before the start time is on the next day, and 24:00 is midnight.
 */
export const parseTimeWindow = (text: string): Window | null => {
  const found = WINDOW_PATTERN.exec(text)
  if (found === null) return null
  const [, days, hour, minute, lastHour, lastMinute] = found
  const from = timeOf(hour, minute)
  const to = timeOf(lastHour === '24' ? '0' : lastHour, lastMinute)
  const weekdays = days === undefined ? '*' : [...new Set(days.split(',').flatMap(daysOf))].join()
  const opens = parseCron(`${from} ${weekdays}`)
  const closes = parseCron(`${to} *`)
  return from === to || opens === null || closes === null ? null : { opens, closes }
}

/** A recurring weekly time window, such as the window in which upgrades may start. */
export const TimeWindowSchema = z
  .string()
  .refine(
    (text) => parseTimeWindow(text) !== null,
    'must be a span of hours, with days or without, such as Sat 02:00-05:00 or Mon-Fri 22:00-04:00',
  )

/** One occurrence of a window. */
export type OpenWindow = { readonly openedAt: Time; readonly closesAt: Time }

/** Returns when a window opened and when it closes, or null if it isn't open now. */
export const openWindowAt = (text: string, clock: LocalTimeConverter, now: Time): OpenWindow | null => {
  const window = parseTimeWindow(text)
  const openedAt = window === null ? null : previousCronTime(window.opens, clock, now)
  if (window === null || openedAt === null) return null
  const closesAt = nextCronTime(window.closes, clock, openedAt)
  return closesAt !== null && now < closesAt ? { openedAt, closesAt } : null
}

/** Returns when a window next opens in the given time zone, or null if it is open now. */
export const nextWindowOpening = (text: string, clock: LocalTimeConverter, now: Time): Time | null => {
  const window = parseTimeWindow(text)
  return window === null || openWindowAt(text, clock, now) !== null
    ? null
    : nextCronTime(window.opens, clock, now)
}
