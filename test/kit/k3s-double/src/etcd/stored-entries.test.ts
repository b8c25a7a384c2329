import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { checkedSnapshot, storedEntries } from './stored-entries.ts'

it('accepts a snapshot only if it ends with a matching checksum', () => {
  const database = Buffer.alloc(1024, 7)
  const whole = Buffer.concat([database, createHash('sha256').update(database).digest()])
  expect(checkedSnapshot(whole).equals(database)).toBe(true)
  expect(() => checkedSnapshot(database)).toThrow('snapshot missing hash')
  whole[5] = 8
  expect(() => checkedSnapshot(whole)).toThrow('expected sha256')
})

it("rejects bytes that aren't a bbolt database", () => {
  expect(() => storedEntries(Buffer.alloc(16_384))).toThrow('invalid database')
})
