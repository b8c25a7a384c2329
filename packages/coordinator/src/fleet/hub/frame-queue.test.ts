import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createFrameQueue, type FrameQueue } from './frame-queue.ts'
import { createBatcher } from './batcher.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

type Fixture = {
  readonly processed: string[]
  readonly speaker: { isIdle: boolean }
  readonly listen: (name: string) => FrameQueue
}

const make = (): Fixture => {
  const batcher = createBatcher(1_000)
  const processed: string[] = []
  const speaker = { isIdle: true }
  const createQueue = (name: string): FrameQueue =>
    createFrameQueue({
      batcher,
      monotonic: () => performance.now(),
      isIdle: () => speaker.isIdle,
      onFrame: (frame, at) =>
        void processed.push(`${name} ${frame.toString()} waited ${String(performance.now() - at)}`),
    })
  return { processed, speaker, listen: createQueue }
}

test('WebSocket frames from idle hosts are processed in one batch, a second after the first arrives', () => {
  const { processed, listen: createQueue } = make()
  const one = createQueue('one')
  const two = createQueue('two')
  one.add(Buffer.from('1'))
  vi.advanceTimersByTime(900)
  two.add(Buffer.from('1'))
  one.add(Buffer.from('2'))
  expect(processed).toEqual([])
  vi.advanceTimersByTime(100)
  expect(processed).toEqual(['one 1 waited 1000', 'one 2 waited 100', 'two 1 waited 100'])
  two.add(Buffer.from('2'))
  vi.advanceTimersByTime(1_000)
  expect(processed.slice(3)).toEqual(['two 2 waited 1000'])
})

test('once a host is no longer idle, its new frame is processed immediately, after its queued ones', () => {
  const { processed, speaker, listen: createQueue } = make()
  const one = createQueue('one')
  one.add(Buffer.from('1'))
  speaker.isIdle = false
  one.add(Buffer.from('2'))
  expect(processed).toEqual(['one 1 waited 0', 'one 2 waited 0'])
  vi.advanceTimersByTime(5_000)
  expect(processed).toHaveLength(2)
})

test("an idle host's frame queue is processed immediately once it holds eight frames", () => {
  const { processed, listen: createQueue } = make()
  const one = createQueue('one')
  for (let frame = 1; frame <= 8; frame += 1) one.add(Buffer.from(String(frame)))
  expect(processed).toHaveLength(8)
})

test('flush() processes the queued frames immediately, as when a session ends', () => {
  const { processed, listen: createQueue } = make()
  const one = createQueue('one')
  one.add(Buffer.from('1'))
  one.flush()
  expect(processed).toEqual(['one 1 waited 0'])
})

test('the batcher pauses during a long batch, then also runs the work added in the meantime', () => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
  const batcher = createBatcher(1_000)
  const seen: string[] = []
  const add = (name: string): void =>
    batcher.add(() => {
      seen.push(name)
      clock.mockReturnValue(performance.now() + 6)
    })
  for (const name of ['one', 'two', 'three']) add(name)
  vi.advanceTimersByTime(1_000)
  expect(seen).toEqual(['one', 'two'])
  add('four')
  vi.advanceTimersByTime(20)
  expect(seen).toEqual(['one', 'two', 'three', 'four'])
  clock.mockRestore()
})
