import { expect, it } from 'vitest'
import { percentile } from './hardware.ts'

it.each([
  [[], 0.99, null],
  [[7.2], 0.99, 8],
  [Array.from({ length: 200 }, (_, index) => index + 1), 0.99, 198],
  [[30, 10, 20], 0.5, 20],
])('for the samples %j and the fraction %d, the percentile is %j', (samples, share, expected) => {
  expect(percentile(samples, share)).toBe(expected)
})
