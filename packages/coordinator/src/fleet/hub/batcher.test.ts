import { expect, it, onTestFinished, vi } from 'vitest'
import { createBatcher } from './batcher.ts'

it.each([
  ['on time pauses after 10 ms', 1_000, 3],
  ['several seconds late runs for 200 ms', 5_000, 41],
])('a batch that is %s', (_case, startsAt, expected) => {
  const clock = { now: 0, done: 0 }
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  const now = vi.spyOn(performance, 'now').mockImplementation(() => clock.now)
  onTestFinished(() => {
    now.mockRestore()
    vi.useRealTimers()
  })
  const batcher = createBatcher(1_000)
  const work = (): void => void Object.assign(clock, { now: clock.now + 5, done: clock.done + 1 })
  for (let count = 0; count < 100; count += 1) batcher.add(work)
  clock.now = startsAt
  vi.advanceTimersByTime(1_000)
  expect(clock.done).toBe(expected)
})
