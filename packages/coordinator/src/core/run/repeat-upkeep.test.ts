import { createMessage, type Run, type RunState } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { RunOrigin } from './purpose.ts'
import { repeatDelayOf, repeatsByItself } from './repeat-upkeep.ts'

const FAILED = { sent: 4, done: 0, failed: 4 }
const stoppedAt = (kind: string, attempts: Run['attempts'] = {}) => ({
  origin: 'repair' as RunOrigin,
  state: {
    kind: 'asking',
    said: createMessage('order.failed', { kind, host: 'a', message: '' }),
  } as RunState,
  attempts: { ...attempts, [`${kind}@a#{}`]: FAILED },
})
const HARMLESS = stoppedAt('firewall.members')

it.each<[string, boolean, ReturnType<typeof stoppedAt>]>([
  ['a harmless step has failed', true, HARMLESS],
  [
    'a change of etcd has worked at its second attempt',
    true,
    stoppedAt('firewall.members', { 'etcd.remove@b#{}': { sent: 2, done: 1, failed: 1 } }),
  ],
  ['a change of etcd has failed', false, stoppedAt('etcd.remove')],
  ['one has failed beside a harmless step', false, stoppedAt('k3s.config', { 'etcd.remove@b#{}': FAILED })],
  ['a person has started it', false, { ...HARMLESS, origin: 'user' }],
  ['a person has cancelled it', false, { ...HARMLESS, state: { kind: 'cancelled', by: 'ada' } }],
  [
    'it needs a further approval',
    false,
    { ...HARMLESS, state: { kind: 'asking', said: createMessage('run.asks.effect', { effects: '' }) } },
  ],
])('if %s, whether upkeep continues by itself is %s', (_, repeats, run) => {
  expect(repeatsByItself(run, () => ({}))).toBe(repeats)
})

it('the delay doubles from a minute to an hour', () => {
  expect([0, 1, 2, 5, 6, 2_000].map((repeats) => repeatDelayOf(repeats) / 60_000)).toEqual([
    1, 2, 4, 32, 60, 60,
  ])
})
