import { DAY_MS } from '@drover/protocol'
import { expect, it } from 'vitest'
import { isRenewalOverdue } from './certificates.ts'

it.each([
  { days: 90, left: 29, isOverdue: false },
  { days: 90, left: 20, isOverdue: true },
  { days: 365, left: 60, isOverdue: false },
  { days: 6, left: 2, isOverdue: false },
  { days: 6, left: 1, isOverdue: true },
  { days: 90, left: 14, renewBefore: 15, isOverdue: false },
  { days: 90, left: 10, renewBefore: 15, isOverdue: true },
  { days: 90, left: -1, renewBefore: -30, isOverdue: true },
])('a renewal with the days %j', ({ days, left, renewBefore, isOverdue }) => {
  const to = days * DAY_MS
  const renewsAt = renewBefore === undefined ? undefined : to - renewBefore * DAY_MS
  expect(isRenewalOverdue({ from: 0, to }, { now: to - left * DAY_MS, renewsAt })).toBe(isOverdue)
})
