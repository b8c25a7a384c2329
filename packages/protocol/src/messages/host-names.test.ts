import { expect, it } from 'vitest'
import { compareNames, formatNameList } from './host-names.ts'

const nodes = (first: number, last: number): readonly string[] =>
  Array.from({ length: last - first + 1 }, (_, at) => `node-${String(first + at)}`)

it.each<[string, readonly string[], string]>([
  ['up to four by name, in natural order', ['node-10', 'node-2', 'node-1'], 'node-1, node-2, node-10'],
  ['four in a row too', nodes(1, 4), 'node-1, node-2, node-3, node-4'],
  ['of more a row is a range', nodes(4, 100), 'node-4 to node-100'],
  [
    'a gap ends it',
    [...nodes(1, 3), ...nodes(5, 9), 'node-12'],
    'node-1 to node-3, node-5 to node-9, node-12',
  ],
  ['leading noughts belong to the name', ['p-08', 'p-09', 'p-10', 'p-11', 'p-12'], 'p-08 to p-12'],
  ['p-9 and p-010 are no row', ['p-8', 'p-9', 'p-010', 'p-011', 'x'], 'p-8, p-9, p-010 and 2 more'],
  [
    'names beyond the limit are counted',
    ['press-12', 'press-13', 'press-31', 'press-33', 'press-40', 'press-41', 'press-42'],
    'press-12, press-13, press-31 and 4 more',
  ],
  ['addresses', ['10.0.0.9', '10.0.0.10', '10.0.0.11', '10.0.0.12', '10.0.0.13'], '10.0.0.9 to 10.0.0.13'],
  [
    'of IPv6 there are no rows: its numbers are not decimal',
    ['fd00::8', 'fd00::9', 'fd00::10', 'fd00::11', 'fd00::12'],
    'fd00::8, fd00::9, fd00::10 and 2 more',
  ],
  ['each once', ['a', 'a'], 'a'],
  ['an empty list', [], ''],
])('formats a name list: %s', (_what, names, text) => expect(formatNameList(names)).toBe(text))

it('compareNames sorts names like Intl.Collator with numeric ordering', () => {
  const names =
    'a a-1 a-2 a-10 a-10b a-10-2 a-10-11 a-100 a-19 a.b a1 a02 a9 a10 ab b 9 10 10.0.0.9 10.0.0.10 10.0.1.1'
  const all = names.split(' ')
  const { compare } = new Intl.Collator('en', { numeric: true })
  const signs = (by: typeof compare): unknown =>
    all.map((a) => all.map((b) => `${a} ${b} ${String(Math.sign(by(a, b)))}`))
  expect(signs(compareNames)).toEqual(signs(compare))
})
