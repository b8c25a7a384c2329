import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import type { Order, OrderId } from '@drover/protocol'
import { newOrderKeys, sealAndSign } from '@drover/test/kit/orders/sign-order.ts'
import {
  removeFakeHostDir,
  fakeHostAt,
  createFakeHostDir,
  orderForCase,
} from '@drover/test/contracts/step/step-case.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { JournalRecord } from '../core/journal-record.ts'
import { repairClaimFile } from './repair-state-files.ts'
import { openJournalStore, type JournalStore } from './journal-store.ts'

const fixture = {} as { root: string; store: JournalStore; logged: string[] }
const keys = newOrderKeys()
beforeEach(() => {
  const root = createFakeHostDir()
  Object.assign(fixture, { root, store: openJournalStore(`${root}/var/lib/drover/journal`), logged: [] })
})
afterEach(() => removeFakeHostDir(fixture.root))

const FILE = '/var/lib/drover/claim.json'
const CLAIM = { cluster: 'home', incarnation: 1, seed: 'h-aaaaaaaaaaaaaaaa' }
const DONE: JournalRecord = { type: 'DONE', result: {}, recovered: false, elapsedMs: 1 }

type JournalOptions = { readonly end?: readonly JournalRecord[]; readonly by?: typeof keys }
const journalOrder = async (
  what: Pick<Order, 'kind' | 'params'>,
  at: number,
  { end = [DONE], by = keys }: JournalOptions = {},
): Promise<void> => {
  const id = `ord-${String.fromCharCode(96 + at).repeat(16)}` as OrderId
  const signed = await sealAndSign(by, { ...orderForCase('k3s.config'), ...what, id } as Order, {})
  fixture.store.append({ order: id, attempt: 1 }, [{ type: 'RECEIVED', ...signed, at }, ...end])
}
const repair = async (): Promise<unknown> => {
  await repairClaimFile(fakeHostAt(fixture.root), {
    store: fixture.store,
    coordinator: keys.verify,
    log: (line) => void fixture.logged.push(line),
  })
  return existsSync(`${fixture.root}${FILE}`) ? readFileSync(`${fixture.root}${FILE}`, 'utf8') : null
}

it('a corrupt cluster membership record is rebuilt from the last successful step that wrote it', async () => {
  const restored = { ...CLAIM, incarnation: 2 }
  const later = { ...CLAIM, incarnation: 3 }
  await journalOrder({ kind: 'k3s.config', params: { role: 'server', claim: CLAIM } }, 1)
  await journalOrder({ kind: 'k3s.restore', params: { ...restored, snapshot: 'x' } }, 2)
  await journalOrder({ kind: 'k3s.config', params: { claim: later } }, 3, { end: [] })
  await journalOrder({ kind: 'k3s.config', params: { claim: later } }, 4, { by: newOrderKeys() })
  await journalOrder({ kind: 'snapshot.tidy', params: later }, 5)
  expect(await repair()).toBeNull()
  writeFileSync(`${fixture.root}${FILE}`, '{"clus')
  expect(JSON.parse(String(await repair()))).toEqual(restored)
  expect(fixture.logged).toEqual([`${FILE} is damaged; rebuilding it from this host's journals`])
})

it('a corrupt cluster membership record is logged and left as it is if no step journal has a copy', async () => {
  writeFileSync(`${fixture.root}${FILE}`, '')
  expect(await repair()).toBe('')
  expect(fixture.logged).toEqual([expect.stringContaining('restore it from a backup')])
})
