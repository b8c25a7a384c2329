import type { ClusterSpec } from '@drover/protocol'
import { expect, it } from 'vitest'
import { undoneFieldsOf } from './undone-fields.ts'

const addons = (...versions: string[]) => ({
  addons: versions.map((version, at) => ({ name: `chart-${String(at)}`, version })),
})

it.each([
  ['a section that was added', {}, { tlsSans: ['a'] }, {}, ['tlsSans']],
  ['an added item beside its own', {}, { tlsSans: ['a', 'b'] }, { tlsSans: ['c'] }, ['tlsSans']],
  ['a removed item', { tlsSans: ['a'] }, { tlsSans: [] }, { tlsSans: ['a', 'c'] }, ['tlsSans']],
  ['nothing if it only adds', {}, { tlsSans: ['a'] }, { tlsSans: ['c', 'a'] }, []],
  ["an add-on's field", addons('1', '1'), addons('2', '1'), addons('1', '3'), ['addons.chart-0.version']],
  ['nothing if it has a third value', addons('1'), addons('2'), addons('3'), []],
])('a spec sets back %s', (...row) => {
  const [, before, approved, submitted, fields] = row
  const specs = { before, approved, submitted } as Record<'before' | 'approved' | 'submitted', ClusterSpec>
  expect(undoneFieldsOf(specs)).toEqual(fields)
})
