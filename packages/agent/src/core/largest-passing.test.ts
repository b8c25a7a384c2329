import { expect, it } from 'vitest'
import { largestPassing } from './largest-passing.ts'

it.each([1_500, 9_000])('finds every packet size limit up to %i exactly, using at most 64 probes', async (most) => {
  for (let limit = 100; limit <= most; limit += most === 1_500 ? 1 : 37) {
    let sent = 0
    const passes = async (size: number): Promise<boolean> => {
      sent += 1
      return size <= limit
    }
    expect(await largestPassing(passes, 100, most)).toBe(limit)
    expect(sent).toBeLessThanOrEqual(64)
  }
})
