import { expect, it } from 'vitest'
import { advanceGracePeriod, countsDuring, isInGracePeriod, startGracePeriod } from './grace-period.ts'

const DAY_MS = 86_400_000
const started = startGracePeriod(null, { now: 0, epoch: 1, earlierCounts: { last: 9 }, storedAt: [] })
const daysLeft = (days: number, more = {}) => {
  const spec = { now: days * DAY_MS, epoch: 1, appliedAt: 0, isOff: false, ...more }
  return (advanceGracePeriod(started, spec)?.remainingMs ?? 0) / DAY_MS
}

it.each([
  ['six days after the spec was applied', daysLeft(6), 1],
  ['seven days after the spec was applied', daysLeft(7), 0],
  ['a month after a cancelled run', daysLeft(30, { appliedAt: null }), 7],
  ['two days after a run that took a month', daysLeft(32, { appliedAt: 30 * DAY_MS }), 5],
  ['a month after backups were turned off', daysLeft(30, { isOff: true }), 7],
  ['after a restart with a clock that is a year ahead', daysLeft(365, { epoch: 2 }), 6],
  ['after a restart with a clock that is a year behind', daysLeft(-365, { epoch: 2 }), 7],
])('the days that are left %s', (_when, days, expected) => {
  expect(days).toBe(expected)
})

it('until a spec is fully applied, retention uses the highest counts of the specs approved before it', () => {
  const again = startGracePeriod(started, {
    now: 5,
    epoch: 1,
    earlierCounts: { last: 2, daily: 3 },
    storedAt: [],
  })
  expect(countsDuring(again, { last: 1 })).toMatchObject({ last: 9, daily: 3 })
  const applied = advanceGracePeriod(again, { now: 9, epoch: 1, appliedAt: 8, isOff: false })
  expect(countsDuring(applied, { last: 1 })).toEqual({ last: 1 })
  expect([8, 9].map((at) => isInGracePeriod(applied, at))).toEqual([true, false])
})

it('backups that are dated in the future are protected too', () => {
  const grace = startGracePeriod(null, { now: 0, epoch: 1, earlierCounts: {}, storedAt: [DAY_MS] })
  expect(isInGracePeriod(grace, DAY_MS)).toBe(true)
})
