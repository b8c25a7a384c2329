import { createMessage, type WaitResponse } from '@drover/protocol'
import { withoutRunningStepWaits } from '@drover/protocol/summary'
import { expect, it } from 'vitest'
import { waitLines } from './waits.ts'

const onOrder = (code: 'wait.order' | 'wait.order.silent', host: string): WaitResponse => ({
  key: `order@k3s.start@${host}`,
  reason: { ...createMessage(code, { host, kind: 'k3s.start' }) },
  on: [host],
  endsWhen: { ...createMessage('wait.offline.ends') },
  limitMs: 720_000,
  atLimit: 'ask',
  since: 1_000,
})

it('a WAIT line for a step in progress appears only once its host is unreachable', () => {
  const waits = [onOrder('wait.order', 'one'), onOrder('wait.order.silent', 'two')]
  expect(waitLines(withoutRunningStepWaits(waits), { now: 61_000 })).toEqual([
    'WAIT two, 60 s: its Drover agent became unreachable while running k3s.start; ends when its Drover agent reconnects; needs attention after 12 min',
  ])
})
