import { writeFileSync } from 'node:fs'
import type { Order, OrderId } from '@drover/protocol'
import { newOrderKeys, sealAndSign } from '@drover/test/kit/orders/sign-order.ts'
import {
  removeFakeHostDir,
  fakeHostAt,
  createFakeHostDir,
  orderForCase,
} from '@drover/test/contracts/step/step-case.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { acceptOrder } from './accept-order.ts'
import { readFences } from './fences.ts'
import { readJournalHead } from './journal-head.ts'
import { repairFencesFile } from './repair-state-files.ts'
import { openJournalStore, type JournalStore } from './journal-store.ts'

const fixture = {} as { root: string; store: JournalStore; logged: string[] }
const keys = newOrderKeys()
beforeEach(() => {
  const root = createFakeHostDir()
  Object.assign(fixture, { root, store: openJournalStore(`${root}/var/lib/drover/journal`), logged: [] })
})
afterEach(() => removeFakeHostDir(fixture.root))

const FILE = '/var/lib/drover/fences.json'
const journalOrder = async (id: string, change: Partial<Order>, by = keys): Promise<void> => {
  const order = { ...orderForCase('k3s.config'), ...change, id: id as OrderId } as Order
  const signed = await sealAndSign(by, order, {})
  fixture.store.append({ order: order.id, attempt: 1 }, [{ type: 'RECEIVED', ...signed, at: 1 }])
}
const repair = (epoch = 0): Promise<void> =>
  repairFencesFile(fakeHostAt(fixture.root), {
    store: fixture.store,
    coordinator: keys.verify,
    epoch,
    log: (line) => void fixture.logged.push(line),
  })

it.each(['', '{"epoch":4,"fen'])(
  'a corrupt file of order sequence counters (%j) is rebuilt from the step journals',
  async (text) => {
    await journalOrder('ord-aaaaaaaaaaaaaaaa', { epoch: 3, fence: { resource: 'host/a', value: 12 } })
    await journalOrder('ord-bbbbbbbbbbbbbbbb', { epoch: 4, fence: { resource: 'host/a', value: 2 } })
    await journalOrder(
      'ord-cccccccccccccccc',
      { epoch: 9, fence: { resource: 'host/a', value: 99 } },
      newOrderKeys(),
    )
    writeFileSync(`${fixture.root}${FILE}`, text)
    await repair()
    expect(await readFences(fakeHostAt(fixture.root))).toEqual({ epoch: 4, fences: { 'host/a': 2 } })
    expect(fixture.logged).toEqual([expect.stringContaining(`${FILE} is damaged; rebuilding it`)])
    await repair()
    expect(fixture.logged).toHaveLength(1)
  },
)

it("after fences.json is rebuilt, an order from before the coordinator's last start is refused", async () => {
  writeFileSync(`${fixture.root}${FILE}`, '')
  await repair(7)
  const order = { ...orderForCase('k3s.config'), epoch: 6 } as Order
  const options = {
    host: fakeHostAt(fixture.root),
    hostId: order.audience,
    coordinatorKey: () => keys.verify,
  }
  expect(await acceptOrder(order, { ...options, serverNow: () => 1000 })).toMatchObject({
    code: 'order.epoch',
  })
})

it('restarts a corrupt order count from a higher value, so that the host does not look rolled back', async () => {
  expect((await readJournalHead(fakeHostAt(fixture.root))).count).toBe(0)
  writeFileSync(`${fixture.root}/var/lib/drover/journal-head.json`, '{"count":')
  expect((await readJournalHead(fakeHostAt(fixture.root))).count).toBeGreaterThan(1_700_000_000)
})
