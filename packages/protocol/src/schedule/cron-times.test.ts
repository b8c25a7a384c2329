import { describe, expect, it } from 'vitest'
import { type Cron, parseCron } from './cron.ts'
import { nextCronTime, previousCronTime, type LocalTimeConverter } from './cron-times.ts'
import { wallClockOf } from './wall-clock.ts'

const cronOf = (text: string): Cron => {
  const cron = parseCron(text)
  if (cron === null) throw new Error(text)
  return cron
}
const zone = (name: string): LocalTimeConverter => {
  const clock = wallClockOf(name)
  if (clock === null) throw new Error(name)
  return clock
}
const formatted = (at: number | null): string =>
  at === null ? 'never' : new Date(at).toISOString().slice(0, 16)

/** Returns the next `count` scheduled times after `from`. */
const next = (
  text: string,
  timeZone: string,
  options: { from: string; count: number },
): readonly string[] => {
  const times: string[] = []
  let at: number | null = Date.parse(options.from)
  while (at !== null && times.length < options.count) {
    at = nextCronTime(cronOf(text), zone(timeZone), at)
    times.push(formatted(at))
  }
  return times
}

describe('cron times', () => {
  it('a time that exactly matches a cron schedule counts as the previous run, not the next', () => {
    const cron = cronOf('0 */6 * * *')
    const utc = zone('UTC')
    const noon = Date.parse('2026-11-21T12:00:00Z')
    expect(formatted(nextCronTime(cron, utc, noon))).toBe('2026-11-21T18:00')
    expect(formatted(previousCronTime(cron, utc, noon))).toBe('2026-11-21T12:00')
    expect(formatted(previousCronTime(cron, utc, noon - 1))).toBe('2026-11-21T06:00')
  })

  it('a cron schedule is evaluated in its own time zone', () => {
    expect(next('30 3 * * *', 'Asia/Kolkata', { from: '2026-06-01T00:00:00Z', count: 1 })).toEqual([
      '2026-06-01T22:00',
    ])
    expect(next('0 4 * * 1', 'America/New_York', { from: '2026-06-03T00:00:00Z', count: 1 })).toEqual([
      '2026-06-08T08:00',
    ])
  })

  it('nextCronTime finds the next 29 February, and returns null for a date that never occurs', () => {
    expect(next('0 0 29 2 *', 'UTC', { from: '2096-03-01T00:00:00Z', count: 1 })).toEqual([
      '2104-02-29T00:00',
    ])
    expect(next('0 0 30 2 *', 'UTC', { from: '2026-01-01T00:00:00Z', count: 1 })).toEqual(['never'])
    expect(formatted(previousCronTime(cronOf('0 0 31 4 *'), zone('UTC'), 0))).toBe('never')
  })

  // Berlin: 29 March 2026 02:00 becomes 03:00, 25 October 2026 03:00 becomes 02:00; both at 01:00 UTC.
  it('a daily cron job still runs when daylight saving skips its time', () => {
    expect(next('30 2 * * *', 'Europe/Berlin', { from: '2026-03-28T00:00:00Z', count: 3 })).toEqual([
      '2026-03-28T01:30',
      '2026-03-29T01:30',
      '2026-03-30T00:30',
    ])
    expect(next('30 2,3 * * *', 'Europe/Berlin', { from: '2026-03-29T00:00:00Z', count: 2 })).toEqual([
      '2026-03-29T01:30',
      '2026-03-30T00:30',
    ])
    expect(next('30 * * * *', 'Europe/Berlin', { from: '2026-03-29T00:00:00Z', count: 3 })).toEqual([
      '2026-03-29T00:30',
      '2026-03-29T01:30',
      '2026-03-29T02:30',
    ])
  })

  it('in an hour that daylight saving repeats, a daily job runs once and an hourly job twice', () => {
    expect(next('30 2 * * *', 'Europe/Berlin', { from: '2026-10-24T12:00:00Z', count: 2 })).toEqual([
      '2026-10-25T00:30',
      '2026-10-26T01:30',
    ])
    expect(next('30 * * * *', 'Europe/Berlin', { from: '2026-10-24T23:50:00Z', count: 3 })).toEqual([
      '2026-10-25T00:30',
      '2026-10-25T01:30',
      '2026-10-25T02:30',
    ])
    expect(
      formatted(
        previousCronTime(cronOf('30 2 * * *'), zone('Europe/Berlin'), Date.parse('2026-10-25T01:45:00Z')),
      ),
    ).toBe('2026-10-25T00:30')
  })

  it('a daily cron job runs once when the daylight saving change is at midnight', () => {
    expect(next('0 0 * * *', 'America/Havana', { from: '2026-03-07T12:00:00Z', count: 2 })).toEqual([
      '2026-03-08T05:00',
      '2026-03-09T04:00',
    ])
    expect(next('30 0 * * *', 'America/Havana', { from: '2026-10-31T12:00:00Z', count: 2 })).toEqual([
      '2026-11-01T04:30',
      '2026-11-02T05:30',
    ])
  })

  it('nextCronTime and previousCronTime agree over a year with daylight saving changes', () => {
    for (const [text, name] of [
      ['15 */3 * * *', 'Europe/Berlin'],
      ['45 1 * * *', 'America/New_York'],
      ['0 2 1 * *', 'Australia/Lord_Howe'],
    ] as const) {
      const cron = cronOf(text)
      const clock = zone(name)
      let at = Date.parse('2026-01-01T00:00:00Z')
      while (at < Date.parse('2027-01-01T00:00:00Z')) {
        const then = nextCronTime(cron, clock, at)
        if (then === null) throw new Error('never')
        expect(previousCronTime(cron, clock, then)).toBe(then)
        expect(previousCronTime(cron, clock, then - 1) ?? 0).toBeLessThanOrEqual(at)
        at = then
      }
    }
  })
})

describe('wallClockOf', () => {
  it('wallClockOf converts to local time, and returns null for an unknown time zone', () => {
    expect(wallClockOf('Europe/Nowhere')).toBeNull()
    expect(formatted(zone('Europe/Berlin')(Date.parse('2026-07-01T12:00:00Z')))).toBe('2026-07-01T14:00')
  })

  it('wallClockOf knows the abbreviations that stored schedules may use', () => {
    expect(formatted(zone('JST')(Date.parse('2026-07-01T12:00:00Z')))).toBe('2026-07-01T21:00')
  })
})
