import { describe, expect, it } from 'vitest'
import { wallClockOf } from './wall-clock.ts'
import { nextWindowOpening, parseTimeWindow, TimeWindowSchema } from './window.ts'

const next = (window: string, at: string, zone = 'UTC'): string => {
  const clock = wallClockOf(zone)
  if (clock === null) throw new Error(zone)
  const opens = nextWindowOpening(window, clock, Date.parse(at))
  return opens === null ? 'open' : new Date(opens).toISOString().slice(0, 16)
}

describe('time windows', () => {
  // 26 December 2026 is a Saturday.
  it.each([
    ['2026-12-20T12:00Z', '2026-12-26T02:00'],
    ['2026-12-26T01:59Z', '2026-12-26T02:00'],
    ['2026-12-26T02:00Z', 'open'],
    ['2026-12-26T04:59Z', 'open'],
    ['2026-12-26T05:00Z', '2027-01-02T02:00'],
  ])('at %s, the next opening of a Saturday window is: %s', (at, expected) => {
    expect(next('Sat 02:00-05:00', at)).toBe(expected)
  })

  it('a Mon-Fri window that spans midnight stays open into Saturday morning', () => {
    expect(next('Mon-Fri 22:00-04:00', '2026-12-26T03:59Z')).toBe('open')
    expect(next('Mon-Fri 22:00-04:00', '2026-12-26T04:00Z')).toBe('2026-12-28T22:00')
    expect(next('Fri-Mon 22:00-24:00', '2026-12-27T23:00Z')).toBe('open')
    expect(next('Fri-Mon 22:00-24:00', '2026-12-29T23:00Z')).toBe('2027-01-01T22:00')
  })

  it('a time window without weekdays opens daily in local time, even across daylight saving', () => {
    expect(next('2:00-5:00', '2026-12-20T00:59Z', 'Europe/Berlin')).toBe('2026-12-20T01:00')
    expect(next('02:00-05:00', '2026-03-29T02:59Z', 'Europe/Berlin')).toBe('open')
    expect(next('02:00-05:00', '2026-03-29T03:00Z', 'Europe/Berlin')).toBe('2026-03-30T00:00')
  })

  it.each([
    '',
    'Sat',
    'Sat 02:00',
    '02:00-02:00',
    '00:00-24:00',
    '25:00-26:00',
    '02:60-03:00',
    'Sat  02:00-05:00',
    'Someday 02:00-05:00',
    'Sat 02:00-05:00 UTC',
    'Sat, Sun 02:00-05:00',
  ])('the time window %j is rejected as invalid', (text) => {
    expect(parseTimeWindow(text)).toBeNull()
    expect(TimeWindowSchema.safeParse(text).success).toBe(false)
  })
})
