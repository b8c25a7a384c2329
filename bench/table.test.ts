import { expect, test } from 'vitest'
import { formatBenchTable } from './table.ts'

test('formatBenchTable pads each column to its widest cell and omits unused columns', () => {
  expect(
    formatBenchTable([
      { name: 'a', value: '1 MB', ratio: '2.00' },
      { name: 'longer', value: '22 ms' },
    ]),
  ).toBe('NAME    VALUE  RATIO\na       1 MB   2.00\nlonger  22 ms\n')
})
