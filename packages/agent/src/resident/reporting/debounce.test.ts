import { expect, it, onTestFinished, vi } from 'vitest'
import { debounce } from './debounce.ts'

it('runs once, at the latest time that a call has asked for', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const times: number[] = []
  const { after } = debounce(
    () => times.push(performance.now()),
    () => performance.now(),
  )
  after(60_000)
  after(10_000)
  vi.advanceTimersByTime(55_000)
  after(10_000)
  vi.advanceTimersByTime(100_000)
  expect(times).toEqual([65_000])
})
