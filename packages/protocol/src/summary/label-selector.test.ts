import { expect, it } from 'vitest'
import { type LabelSelector, parseLabelSelector } from './label-selector.ts'

const HOSTS = { a: { zone: 'a', 'example.com/gpu': '', disks: '2' }, b: { zone: 'b', disks: '10' }, c: {} }

it.each([
  ['zone=a', 'a'],
  [' zone == b ', 'b'],
  ['zone!=a', 'bc'],
  ['zone', 'ab'],
  ['!zone', 'c'],
  ['zone in (a, b),!example.com/gpu', 'b'],
  ['zone notin(a,x)', 'bc'],
  ['example.com/gpu=', 'a'],
  ['disks>2', 'b'],
  ['disks<10,zone', 'a'],
  ['constructor', ''],
])('the selector %j matches the hosts %j', (text, expected) => {
  const { matches } = parseLabelSelector(text) as LabelSelector
  expect(
    Object.entries(HOSTS)
      .flatMap(([name, labels]) => (matches(labels) ? name : []))
      .join(''),
  ).toBe(expected)
})

it.each(['=a', 'zone=a,', 'zone in a', 'zone in (a', 'zone=a b', '!zone=a', 'disks>x', 'zone=$(id)'])(
  'the selector %j is rejected',
  (text) => expect(parseLabelSelector(text)).toHaveProperty('invalid'),
)
