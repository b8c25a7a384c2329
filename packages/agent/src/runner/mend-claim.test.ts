import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import type { Order, OrderId } from '@drover/protocol'
import { newOrderKeys, sealAndSign } from '@drover/test/kit/orders/sign-order.ts'
import { dropRoot, hostOf, newRoot, orderOf } from '@drover/test/contracts/step/step-case.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { JournalRecord } from '../core/journal-record.ts'
import { mendClaim } from './mend-claim.ts'
import { openOrderBook, type OrderBook } from './order-book.ts'

const held = {} as { root: string; book: OrderBook; said: string[] }
const keys = newOrderKeys()
beforeEach(() => {
  const root = newRoot()
  Object.assign(held, { root, book: openOrderBook(`${root}/var/lib/drover/journal`), said: [] })
})
afterEach(() => dropRoot(held.root))

const FILE = '/var/lib/drover/claim.json'
const CLAIM = { cluster: 'home', incarnation: 1, seed: 'h-aaaaaaaaaaaaaaaa' }
const DONE: JournalRecord = { type: 'DONE', result: {}, recovered: false, elapsedMs: 1 }

type Had = { readonly end?: readonly JournalRecord[]; readonly by?: typeof keys }
const had = async (
  what: Pick<Order, 'kind' | 'params'>,
  at: number,
  { end = [DONE], by = keys }: Had = {},
): Promise<void> => {
  const id = `ord-${String.fromCharCode(96 + at).repeat(16)}` as OrderId
  const signed = await sealAndSign(by, { ...orderOf('k3s.config'), ...what, id } as Order, {})
  held.book.append({ order: id, attempt: 1 }, [{ type: 'RECEIVED', ...signed, at }, ...end])
}
const mend = async (): Promise<unknown> => {
  await mendClaim(hostOf(held.root), {
    book: held.book,
    coordinator: keys.verify,
    log: (line) => void held.said.push(line),
  })
  return existsSync(`${held.root}${FILE}`) ? readFileSync(`${held.root}${FILE}`, 'utf8') : null
}

it('rebuilds a corrupt claim from the last successful order that wrote one', async () => {
  const restored = { ...CLAIM, incarnation: 2 }
  const later = { ...CLAIM, incarnation: 3 }
  await had({ kind: 'k3s.config', params: { role: 'server', claim: CLAIM } }, 1)
  await had({ kind: 'k3s.restore', params: { ...restored, snapshot: 'x' } }, 2)
  await had({ kind: 'k3s.config', params: { claim: later } }, 3, { end: [] })
  await had({ kind: 'k3s.config', params: { claim: later } }, 4, { by: newOrderKeys() })
  await had({ kind: 'snapshot.tidy', params: later }, 5)
  expect(await mend()).toBeNull()
  writeFileSync(`${held.root}${FILE}`, '{"clus')
  expect(JSON.parse(String(await mend()))).toEqual(restored)
  expect(held.said).toEqual([`${FILE} is damaged; it is written anew from this host's journals`])
})

it('logs and leaves a corrupt claim that no journal can rebuild', async () => {
  writeFileSync(`${held.root}${FILE}`, '')
  expect(await mend()).toBe('')
  expect(held.said).toEqual([expect.stringContaining('restore it from a backup')])
})
