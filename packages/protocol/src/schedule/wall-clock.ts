import type { LocalTimeConverter } from './cron-times.ts'

const FIELDS = {
  year: 'numeric',
  month: 'numeric',
  day: 'numeric',
  hour: 'numeric',
  minute: 'numeric',
  second: 'numeric',
} as const

/**
 * Returns the clock of an IANA time zone such as `Europe/Berlin`, or null if the zone is unknown. This loads
 * 8 MB of tables, so the resident agent calls it only in a child process.
 */
export const wallClockOf = (timeZone: string): LocalTimeConverter | null => {
  // Creating a format is slow, and the policies ask for each cluster's window every few seconds.
  if (timeZone === 'UTC') return (at) => at
  const format = formatOf(timeZone)
  if (format === null) return null
  return (at) => {
    const parts = Object.fromEntries(
      format.formatToParts(at).map(({ type, value }): [string, number] => [type, Number(value)]),
    )
    const { year = 0, month = 1, day = 1, hour = 0, minute = 0, second = 0 } = parts
    return Date.UTC(year, month - 1, day, hour, minute, second) + (((at % 1000) + 1000) % 1000)
  }
}

const formatOf = (timeZone: string): Intl.DateTimeFormat | null => {
  try {
    return new Intl.DateTimeFormat('en-US', {
      ...FIELDS,
      timeZone,
      calendar: 'gregory',
      numberingSystem: 'latn',
      hourCycle: 'h23',
    })
  } catch {
    return null
  }
}
