import { describe, expect, it } from 'vitest'
import { poll } from './poll.ts'

describe('poll', () => {
  it.each([
    ['the result is truthy', {}, 1],
    ['`until` accepts the result', { until: (count: number) => count === 3 }, 3],
    ['the retries run out', { until: (count: number) => count === 9, retries: 2 }, 2],
    ['the signal is aborted', { signal: AbortSignal.abort() }, 0],
  ])('poll stops at once and returns the last result when %s', async (_, options, last) => {
    const pauses: number[] = []
    const host = { pause: async (ms: number) => void pauses.push(ms) }
    expect(await poll(host, { intervalMs: 50, ...options }, async (count) => count)).toBe(last)
    expect(pauses).toEqual(Array.from({ length: last }, () => 50))
  })
})
