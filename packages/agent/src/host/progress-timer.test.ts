import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { fakeTimerClock } from '@drover/test/kit/resident/fake-timer-clock.ts'
import { startProgressTimer } from './progress-timer.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it.each([
  ['no progress', () => null, 100],
  ['one new status', () => 'unpacking', 110],
  ['two statuses in turn', (count: number) => (count % 2 === 0 ? 'unpacking' : 'starting etcd'), 120],
  ['a crash loop', (count: number) => `k3s is starting (restarts: ${String(count)})`, 110],
  ['endless progress', (count: number) => `${String(count)} MiB`, 300],
])('a limit of 100 s ends with %s', (_what, statusAt, seconds) => {
  const timer = startProgressTimer(100_000, fakeTimerClock)
  let count = 0
  while (!timer.signal.aborted) {
    vi.advanceTimersByTime(10_000)
    count += 1
    const status = statusAt(count)
    if (status !== null) timer.advance(status)
  }
  expect(count * 10).toBe(seconds)
})
