import { OrderIdSchema } from '@drover/protocol'
import { describe, expect, it, vi } from 'vitest'
import type { AttemptId } from './journal.ts'
import { createAttemptQueue } from './queue.ts'

const id = (name: string, attempt = 1): AttemptId => ({
  order: OrderIdSchema.parse(`ord-${name.repeat(16)}`),
  attempt,
})
const A = id('a')
const B = id('b')

/** A queue whose attempts finish only when the test calls `endOne`. */
const createManualQueue = (fails = 0) => {
  const ends: (() => void)[] = []
  const begun: AttemptId[] = []
  const waited: number[] = []
  let left = fails
  const queue = createAttemptQueue({
    execute: async (one) => {
      begun.push(one)
      left -= 1
      if (left >= 0) throw new Error('systemd does not answer')
      await new Promise<void>((resolve) => ends.push(resolve))
    },
    backOff: async (_one, { failures }) => void waited.push(failures),
  })
  return { queue, begun, waited, endOne: () => ends.shift()?.() }
}
const eventually = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 5000, interval: 1 })

describe('createAttemptQueue', () => {
  it('the step queue runs one attempt at a time and ignores an attempt that is already queued', async () => {
    const { queue, begun, endOne } = createManualQueue()
    for (const one of [A, B, A, B]) queue.push(one)
    expect([begun, queue.size()]).toEqual([[A], 2])
    endOne()
    await eventually(() => expect(begun).toEqual([A, B]))
    queue.push(B)
    expect(queue.size()).toBe(1)
    endOne()
    await eventually(() => expect(queue.size()).toBe(0))
    expect(begun).toEqual([A, B])
  })

  it('the step queue keeps two attempts of the same step as separate entries', () => {
    const { queue } = createManualQueue()
    for (const one of [A, id('a', 2)]) queue.push(one)
    expect(queue.size()).toBe(2)
  })

  it('the step queue retries an attempt that threw before it starts later ones', async () => {
    const { queue, begun, waited, endOne } = createManualQueue(2)
    for (const one of [A, B]) queue.push(one)
    await eventually(() => expect(begun).toEqual([A, A, A]))
    expect([waited, queue.size()]).toEqual([[1, 2], 2])
    endOne()
    await eventually(() => expect(begun).toEqual([A, A, A, B]))
  })

  it('the step queue runs new attempts after it has been empty, and starts none once stopped', async () => {
    const { queue, begun, endOne } = createManualQueue()
    queue.push(A)
    endOne()
    await eventually(() => expect(queue.size()).toBe(0))
    queue.push(B)
    expect(begun).toEqual([A, B])
    queue.push(A)
    queue.stop()
    endOne()
    await eventually(() => expect(queue.size()).toBe(0))
    expect(begun).toEqual([A, B])
  })
})
