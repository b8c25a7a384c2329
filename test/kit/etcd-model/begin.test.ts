import { expect, it } from 'vitest'
import { beginningOf, type Beginning, type Found } from './begin.ts'

const BARE: Found = { begun: false, tombstone: false, joins: false, inits: false }

it.each<[Beginning, string, Partial<Found>]>([
  ['sqlite', 'nothing else is said', {}],
  ['create', 'the settings ask for etcd', { inits: true }],
  ['join', 'they name a server', { joins: true, inits: true }],
  ['member', 'etcd has begun, whatever they say', { begun: true, joins: true, inits: true }],
  [
    'rejoin',
    'its member was taken out and they name a server',
    { begun: true, tombstone: true, joins: true },
  ],
  ['refuse', 'its member was taken out and they name none', { begun: true, tombstone: true, inits: true }],
])('a server starts in mode %s when %s', (expected, _where, found) => {
  expect(beginningOf({ ...BARE, ...found })).toBe(expected)
})
