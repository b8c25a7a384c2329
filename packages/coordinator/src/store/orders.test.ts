import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import { type OrderRow, readOrder, readRecentOrders, writeOrder } from './orders.ts'

const fixture = useTestDatabase()

const ORDER = {
  id: 'ord-a',
  run: 'run-a',
  request: null,
  cluster: 'home',
  host: 'h-a',
  kind: 'k3s.start',
  actionKey: 'key',
  class: 'disrupt',
  change: 'h-a',
  attempt: 1,
  state: { kind: 'queued' },
  bytes: new Uint8Array([1, 2]),
  signature: new Uint8Array([3]),
  createdAt: 1,
  endedAt: null,
} as OrderRow

describe('orders', () => {
  it('a signed step order is stored byte for byte, and a second open order for that step is rejected', async () => {
    const { db } = fixture.opened
    await writeOrder(db, ORDER)
    await expect(writeOrder(db, { ...ORDER, id: 'ord-b' })).rejects.toThrow(/unique constraint/i)
    expect(await readOrder(db, 'ord-a')).toEqual(ORDER)
    await writeOrder(db, { ...ORDER, state: { kind: 'sent', at: 3 } })
    expect(await readOrder(db, 'ord-a')).toEqual({ ...ORDER, state: { kind: 'sent', at: 3 } })
    await writeOrder(db, { ...ORDER, state: { kind: 'sent', at: 4 }, endedAt: 5 })
    await writeOrder(db, { ...ORDER, id: 'ord-b' })
    expect((await readRecentOrders(db, 5)).map((order) => order.id)).toEqual(['ord-b'])
    expect((await readRecentOrders(db, 4)).map((order) => order.id)).toEqual(['ord-a', 'ord-b'])
  })
})
