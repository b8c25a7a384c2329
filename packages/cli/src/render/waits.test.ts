import { say, type WaitShown } from '@drover/protocol'
import { tellingWaits } from '@drover/protocol/say'
import { expect, it } from 'vitest'
import { waitLines } from './waits.ts'

const onOrder = (code: 'wait.order' | 'wait.order.silent', host: string): WaitShown => ({
  key: `order@k3s.start@${host}`,
  reason: { ...say(code, { host, kind: 'k3s.start' }) },
  on: [host],
  endsWhen: { ...say('wait.offline.ends') },
  limitMs: 720_000,
  atLimit: 'ask',
  since: 1_000,
})

it('shows a wait for an order only once its host is unreachable', () => {
  const waits = [onOrder('wait.order', 'one'), onOrder('wait.order.silent', 'two')]
  expect(waitLines(tellingWaits(waits), { now: 61_000 })).toEqual([
    'WAIT two, 60 s: its Drover agent fell silent while running k3s.start; ends when its Drover agent reconnects; asks you after 12 min',
  ])
})
