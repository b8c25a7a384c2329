import { expect, it } from 'vitest'
import { orderDeadline } from './order.ts'

it('a start of k3s has three times its timeout of 10 minutes only while a connected host runs it', () => {
  const order = { kind: 'k3s.start', class: 'disrupt', createdAt: 0 } as const
  expect([orderDeadline(order), orderDeadline(order, true)].map((ms) => ms / 60_000)).toEqual([14, 34])
})
