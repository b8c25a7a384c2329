import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { createAckBatcher } from './session.ts'

it('a lazy acknowledgement goes out with the next other one, or once it fills a frame', async () => {
  const frames: string[][] = []
  const acks = createAckBatcher((ids) => void frames.push(ids))
  acks.addLazily('facts')
  await setImmediate()
  acks.add('heartbeat')
  await setImmediate()
  expect(frames.splice(0)).toEqual([['facts', 'heartbeat']])
  for (let count = 0; count < 256; count += 1) acks.addLazily('facts')
  await setImmediate()
  expect(frames.map(({ length }) => length)).toEqual([256])
})
