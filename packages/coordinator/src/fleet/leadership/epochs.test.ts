import { isLaterTerm } from '@drover/protocol/wire'
import { expect, it } from 'vitest'
import { takeoverEpoch } from './epochs.ts'

const NOW = 1_800_000_000_000

it.each([
  ['right', NOW],
  ['at 1970', 0],
  ['centuries ahead', 9e12],
])('with a clock that is %s, restarts never catch up with a recovery', (_, now) => {
  const first = takeoverEpoch(7, now)
  const second = takeoverEpoch(first, now)
  expect([isLaterTerm(first, 7 + 400_000), isLaterTerm(second, first + 400_000)]).toEqual([true, true])
  expect(Number.isSafeInteger(second)).toBe(true)
})

it('of two recoveries from the same backup, the later one has the later term', () => {
  expect(isLaterTerm(takeoverEpoch(7, NOW + 1000), takeoverEpoch(7, NOW))).toBe(true)
  expect(new Set([1, 2, 3].map(() => takeoverEpoch(7, NOW))).size).toBeGreaterThan(1)
})

it('refuses an epoch that leaves no room above it', () => {
  expect(() => takeoverEpoch(Number.MAX_SAFE_INTEGER, NOW)).toThrow('too high')
})
