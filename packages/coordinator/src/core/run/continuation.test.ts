import { createMessage } from '@drover/protocol'
import { formatRemedies } from '@drover/protocol/health'
import { expect, it } from 'vitest'
import { continuationOf } from './continuation.ts'

const MOVE = { claims: ['shop/a', 'shop/b'], host: 'two' }

it.each([
  ['spec', 'asking', 'run.asks.new', {}, 'drover apply home'],
  ['os-update', 'asking', 'order.failed', { waits: ['wait.node-address'] }, 'drover apply home'],
  ['restore', 'asking', 'run.asks.new', {}, 'drover retry R'],
  ['restore', 'asking', 'order.failed', { waits: ['wait.node-address'] }, 'drover apply home'],
  ['spec', 'paused', 'order.failed', {}, 'drover resume R'],
  [
    'restore-volumes',
    'asking',
    'order.failed',
    { outdatedMove: MOVE },
    'drover volume move home shop/a shop/b --onto two',
  ],
])('a %s run that is %s after %s, with %j, continues with %s', (...[kind, state, code, more, command]) => {
  const run = { id: 'R', cluster: 'home', kind, state: { kind: state, said: createMessage(code) } }
  expect(formatRemedies([continuationOf(run, { waits: [], ...more })])).toBe(command)
})
