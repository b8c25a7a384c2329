import { once } from 'node:events'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Context } from './context.ts'
import { repeat } from './repeat.ts'

const error = vi.fn<Context['log']['error']>()
const context = { log: { error } } as unknown as Context
const SCHEDULE = { everyMs: 1_000, failure: "it can't be done" }

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it.each([
  [false, 3],
  [true, 4],
])('goes on after a failure, and not after the stop; at once: %s', async (atOnce, times) => {
  const work = vi.fn<() => Promise<void>>().mockRejectedValueOnce('full').mockResolvedValue()
  const stop = repeat(context, { ...SCHEDULE, atOnce }, work)
  await vi.advanceTimersByTimeAsync(3_000)
  await stop()
  await vi.advanceTimersByTimeAsync(3_000)
  expect(work).toHaveBeenCalledTimes(times)
  expect(error).toHaveBeenLastCalledWith({ error: 'full' }, "it can't be done; Drover tries again")
})

it('begins nothing while the work is under way, and stops when that has ended', async () => {
  const seen: string[] = []
  const stop = repeat(context, SCHEDULE, async (signal) => {
    seen.push('begun')
    await once(signal, 'abort')
    await vi.advanceTimersByTimeAsync(1)
    seen.push('ended')
  })
  await vi.advanceTimersByTimeAsync(3_000)
  await stop()
  expect(seen).toEqual(['begun', 'ended'])
})
