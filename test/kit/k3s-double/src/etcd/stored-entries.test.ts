import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { verifySnapshot, readStoredEntries } from './stored-entries.ts'

it('verifySnapshot accepts an etcd snapshot only if it ends with a matching checksum', () => {
  const database = Buffer.alloc(1024, 7)
  const snapshot = Buffer.concat([database, createHash('sha256').update(database).digest()])
  expect(verifySnapshot(snapshot).equals(database)).toBe(true)
  expect(() => verifySnapshot(database)).toThrow('snapshot missing hash')
  snapshot[5] = 8
  expect(() => verifySnapshot(snapshot)).toThrow('expected sha256')
})

it("readStoredEntries rejects bytes that aren't a bbolt database", () => {
  expect(() => readStoredEntries(Buffer.alloc(16_384))).toThrow('invalid database')
})
