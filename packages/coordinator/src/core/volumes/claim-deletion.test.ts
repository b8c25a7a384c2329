import { expect, it } from 'vitest'
import type { BackupRecord } from './backup-record.ts'
import { claimDeletionOf, findDeletion, orderAfter } from './claim-deletion.ts'

const backup = (epoch: number | undefined, counter: number | undefined, at: number) =>
  ({ epoch, counter, at }) as BackupRecord
const DELETION = claimDeletionOf('shop/data', [backup(2, 8, 900), backup(2, 7, 1000)])
const isCovered = (one: BackupRecord, claim = 'shop/data') =>
  findDeletion([DELETION], claim, one) !== undefined

it.each([
  ['the newest deleted backup', backup(2, 8, 900), true],
  ['a deleted one with a later time', backup(2, 7, 1000), true],
  ['one that had expired', backup(1, 30, 10), true],
  ['one from before 0.17.0', backup(undefined, undefined, 10), true],
  ['the first of a new history', backup(2, 1, 1001), false],
  ['one that a recovered coordinator with a late clock has made', backup(3, 1, 10), false],
])("whether a claim's deletion covers %s", (_, one, expected) => {
  expect(isCovered(one)).toBe(expected)
})

it("a deletion covers neither another claim's backups, nor a new one after the clock was set back", () => {
  const early = backup(2, 1, 10)
  expect([isCovered(early, 'shop/logs'), isCovered({ ...early, ...orderAfter(DELETION) })]).toEqual([
    false,
    false,
  ])
})
