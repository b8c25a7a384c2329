import { writeFileSync } from 'node:fs'
import type { Order, OrderId } from '@drover/protocol'
import { newOrderKeys, sealAndSign } from '@drover/test/kit/orders/sign-order.ts'
import { dropRoot, hostOf, newRoot, orderOf } from '@drover/test/contracts/step/step-case.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { acceptOrder } from './accept-order.ts'
import { readFences } from './fences.ts'
import { readHead } from './journal-head.ts'
import { mendFences } from './mend-fences.ts'
import { openOrderBook, type OrderBook } from './order-book.ts'

const held = {} as { root: string; book: OrderBook; said: string[] }
const keys = newOrderKeys()
beforeEach(() => {
  const root = newRoot()
  Object.assign(held, { root, book: openOrderBook(`${root}/var/lib/drover/journal`), said: [] })
})
afterEach(() => dropRoot(held.root))

const FILE = '/var/lib/drover/fences.json'
const had = async (id: string, change: Partial<Order>, by = keys): Promise<void> => {
  const order = { ...orderOf('k3s.config'), ...change, id: id as OrderId } as Order
  const signed = await sealAndSign(by, order, {})
  held.book.append({ order: order.id, attempt: 1 }, [{ type: 'RECEIVED', ...signed, at: 1 }])
}
const mend = (epoch = 0): Promise<void> =>
  mendFences(hostOf(held.root), {
    book: held.book,
    coordinator: keys.verify,
    epoch,
    log: (line) => void held.said.push(line),
  })

it.each(['', '{"epoch":4,"fen'])(
  'rebuilds a corrupt fences file (%j) from the journals',
  async (text) => {
    await had('ord-aaaaaaaaaaaaaaaa', { epoch: 3, fence: { resource: 'host/a', value: 12 } })
    await had('ord-bbbbbbbbbbbbbbbb', { epoch: 4, fence: { resource: 'host/a', value: 2 } })
    await had('ord-cccccccccccccccc', { epoch: 9, fence: { resource: 'host/a', value: 99 } }, newOrderKeys())
    writeFileSync(`${held.root}${FILE}`, text)
    await mend()
    expect(await readFences(hostOf(held.root))).toEqual({ epoch: 4, fences: { 'host/a': 2 } })
    expect(held.said).toEqual([expect.stringContaining(`${FILE} is damaged; it is written anew`)])
    await mend()
    expect(held.said).toHaveLength(1)
  },
)

it("refuses an order from before the last session's epoch, even if no journal has a later one", async () => {
  writeFileSync(`${held.root}${FILE}`, '')
  await mend(7)
  const order = { ...orderOf('k3s.config'), epoch: 6 } as Order
  const options = { host: hostOf(held.root), hostId: order.audience, coordinatorKey: () => keys.verify }
  expect(await acceptOrder(order, { ...options, serverNow: () => 1000 })).toMatchObject({
    code: 'order.epoch',
  })
})

it('restarts a corrupt order count from a higher value, so that the host does not look rolled back', async () => {
  expect((await readHead(hostOf(held.root))).count).toBe(0)
  writeFileSync(`${held.root}/var/lib/drover/journal-head.json`, '{"count":')
  expect((await readHead(hostOf(held.root))).count).toBeGreaterThan(1_700_000_000)
})
