import { expect, it } from 'vitest'
import { bootstrapRecords } from './stored-bootstrap.ts'

const number = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...number(Math.floor(value / 128))]

const record = (key: string, value: string, changed = 2): Buffer =>
  Buffer.concat([
    Buffer.from([0x0a, key.length]),
    Buffer.from(key),
    Buffer.from([0x10, ...number(300), 0x18, changed, 0x20, 1, 0x2a, ...number(value.length)]),
    Buffer.from(value),
  ])

it('bootstrapRecords finds all records among other bytes, including a value longer than a page', () => {
  const long = 'salt:'.padEnd(9000, 'A')
  const bytes = Buffer.concat([
    Buffer.alloc(5000, 7),
    record('/bootstrap/0123456789ab', long),
    Buffer.from('/bootstrap/ is no record'),
    record('/bootstrap/ffffffffffff', 'x'),
  ])
  expect(bootstrapRecords(bytes)).toEqual([
    { key: '/bootstrap/0123456789ab', value: long },
    { key: '/bootstrap/ffffffffffff', value: 'x' },
  ])
})

it('a bootstrap record without a value is read as an empty string', () => {
  expect(
    bootstrapRecords(
      Buffer.concat([
        Buffer.from([0x0a, 23]),
        Buffer.from('/bootstrap/0123456789ab'),
        Buffer.from([0x10, 2]),
      ]),
    ),
  ).toEqual([{ key: '/bootstrap/0123456789ab', value: '' }])
})

it('bootstrapRecords returns the newest record of a key first, wherever it is in the file', () => {
  const key = '/bootstrap/0123456789ab'
  const bytes = Buffer.concat([record(key, 'old', 2), record(key, 'new', 9), record(key, 'between', 5)])
  expect(bootstrapRecords(bytes).map(({ value }) => value)).toEqual(['new', 'between', 'old'])
})
