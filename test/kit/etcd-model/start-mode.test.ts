import { expect, it } from 'vitest'
import { startModeOf, type ServerStartMode, type ServerStartState } from './start-mode.ts'

const BARE: ServerStartState = { begun: false, tombstone: false, joins: false, inits: false }

it.each<[ServerStartMode, string, Partial<ServerStartState>]>([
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
  expect(startModeOf({ ...BARE, ...found })).toBe(expected)
})
