import { expect, it } from 'vitest'
import { backoffMs, refusalBackoffMs } from './backoff.ts'

it('the retry delay is random between one second and a ceiling that doubles up to one minute', () => {
  const ceilings = [0, 1, 2, 3, 4, 5, 6, 60, 5_000].map((attempt) => backoffMs(attempt, 0.999_999_9))
  expect(ceilings).toEqual([1_999, 3_999, 7_999, 15_999, 31_999, 59_999, 59_999, 59_999, 59_999])
  expect([0, 3, 5_000].map((attempt) => backoffMs(attempt, 0))).toEqual([1_000, 1_000, 1_000])
  expect(backoffMs(5, 0.5)).toBe(30_500)
})

it('the agent waits as long as the coordinator asks, but between the normal backoff and one hour', () => {
  expect(refusalBackoffMs({ code: 'busy', retryAfterMs: 30_000 }, 0, 0)).toBe(30_000)
  expect(refusalBackoffMs({ code: 'busy', retryAfterMs: 10 }, 5, 0.5)).toBe(30_500)
  expect(refusalBackoffMs({ code: 'busy', retryAfterMs: 9e12 }, 0, 0)).toBe(3_600_000)
})

it('a revoked agent reconnects hourly, whatever delay the coordinator asks for', () => {
  expect(refusalBackoffMs({ code: 'revoked', retryAfterMs: 0 }, 0, 0)).toBe(3_601_000)
  expect(refusalBackoffMs({ code: 'revoked', retryAfterMs: 1 }, 9, 0.5)).toBeLessThan(3_700_000)
})
