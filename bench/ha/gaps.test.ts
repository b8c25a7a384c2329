import { describe, expect, test } from 'vitest'
import { longestGapAfterFault, longestGap } from './gaps.ts'

describe('gaps between successful probes', () => {
  test('longestGap returns the longest interval between successful probes, or from the last one to the end', () => {
    expect(longestGap([100, 200, 900, 1000], 1100)).toBe(700)
    expect(longestGap([200, 100], 1100)).toBe(900)
    expect(longestGap([], 500)).toBe(0)
  })

  test('longestGapAfterFault measures an outage from the last successful probe before the fault', () => {
    expect(longestGapAfterFault([0, 900, 1000, 2500, 2600], 1100)).toBe(1500)
    expect(longestGapAfterFault([0, 1000], 1100)).toBe(Number.POSITIVE_INFINITY)
  })

  test('longestGapAfterFault still finds the outage if a request in flight during the fault succeeds', () => {
    expect(longestGapAfterFault([0, 1000, 1150, 3000, 3100], 1100)).toBe(1850)
  })
})
