import { existsSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { OrderIdSchema } from '@drover/protocol'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { journalFileName } from './journal.ts'
import { finalReportOf, openJournalStore, readProgress, progressPath } from './journal-store.ts'

const fixture = { folder: '' }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-book-'))
})
afterEach(() => rmSync(fixture.folder, { recursive: true }))

const id = (letter: string) => ({ order: OrderIdSchema.parse(`ord-${letter.repeat(16)}`), attempt: 1 })
const RECEIVED = { type: 'RECEIVED', order: 'a', signature: 'b', at: 1 } as const
const REFUSED = { type: 'REFUSED', code: 'order.veto', message: 'm' } as const
const ACKED = { type: 'ACKED' } as const

describe('openJournalStore', () => {
  it('removes the oldest acknowledged journals and never an unacknowledged one', () => {
    const store = openJournalStore(fixture.folder)
    for (const [index, letter] of ['a', 'b', 'c'].entries()) {
      store.append(id(letter), [RECEIVED, REFUSED, ACKED])
      utimesSync(`${fixture.folder}/${journalFileName(id(letter))}`, index + 1, index + 1)
    }
    store.append(id('d'), [RECEIVED, REFUSED])
    store.append(id('e'), [RECEIVED])
    utimesSync(`${fixture.folder}/${journalFileName(id('d'))}`, 0, 0)
    writeFileSync(progressPath(fixture.folder, id('a')), '{}')
    writeFileSync(`${fixture.folder}/notes of somebody`, '')
    store.compact(1)
    expect(readdirSync(fixture.folder).toSorted()).toEqual([
      'notes of somebody',
      journalFileName(id('c')),
      journalFileName(id('d')),
      journalFileName(id('e')),
    ])
    expect(existsSync(progressPath(fixture.folder, id('a')))).toBe(false)
    expect(store.all()).toHaveLength(3)
    expect(store.find(id('a'))).toBeNull()
  })

  it('finalReportOf builds a report for a done, failed or refused step, and null for an unfinished one', () => {
    const store = openJournalStore(fixture.folder)
    store.append(id('a'), [RECEIVED])
    store.append(id('b'), [RECEIVED, { type: 'DONE', result: 1, recovered: true, elapsedMs: 5 }])
    store.append(id('c'), [
      RECEIVED,
      {
        type: 'FAILED',
        code: 'step.tool',
        message: 'x'.repeat(3000),
        evidence: 'y'.repeat(9000),
        undone: 'undone',
        elapsedMs: 5,
      },
    ])
    store.append(id('d'), [RECEIVED, REFUSED])
    const reports = store.all().map(finalReportOf)
    expect(reports[0]).toBeNull()
    expect(reports[1]).toEqual({ ...id('b'), state: 'done', result: 1, recovered: true, elapsedMs: 5 })
    expect(reports[2]).toMatchObject({
      state: 'failed',
      message: 'x'.repeat(2000),
      evidence: 'y'.repeat(8000),
    })
    expect(reports[3]).toEqual({ ...id('d'), state: 'refused', code: 'order.veto', message: 'm' })
  })

  it('readProgress returns null for a missing or partly written progress file', () => {
    expect(readProgress(fixture.folder, id('a'))).toBeNull()
    writeFileSync(progressPath(fixture.folder, id('a')), '{"state":"prog')
    expect(readProgress(fixture.folder, id('a'))).toBeNull()
    const progress = { ...id('a'), state: 'progress', phase: 'applying', detail: 'd', elapsedMs: 1 }
    writeFileSync(progressPath(fixture.folder, id('a')), JSON.stringify(progress))
    expect(readProgress(fixture.folder, id('a'))).toEqual(progress)
  })
})
