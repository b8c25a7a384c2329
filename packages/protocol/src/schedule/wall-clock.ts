import type { LocalTimeConverter } from './cron-times.ts'

/**
 * Returns the clock of an IANA time zone such as `Europe/Berlin`, or null if the zone is unknown. This loads
 * 8 MB of tables, so the resident agent calls it only in a child process.
 */
export const wallClockOf = (timeZone: string): LocalTimeConverter | null => {
  // Creating a format is slow, and the policies ask for each cluster's window every few seconds.
  if (timeZone === 'UTC') return (at) => at
  try {
    // Stored schedules may use an abbreviation such as JST, which only Intl knows.
    const name = new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone
    const epoch = new Temporal.ZonedDateTime(0n, name)
    return (at) => at + epoch.add({ milliseconds: Math.floor(at) }).offsetNanoseconds / 1e6
  } catch {
    return null
  }
}
