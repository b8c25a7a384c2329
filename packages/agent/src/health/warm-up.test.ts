import { expect, it } from 'vitest'
import { failed, PASSED, unknown } from './check.ts'
import { createWarmUp } from './warm-up.ts'

const NO_POD = failed('ComponentUnavailable', { graceMs: 40_000 })

it.each([
  ['a quick start', unknown('K3sStarting'), 20, NO_POD, 1, 'ComponentUnavailable'],
  ['a slow start', unknown('K3sStarting'), 90, NO_POD, 359, 'WarmingUp'],
  ['a slow start long ago', unknown('K3sStarting'), 90, NO_POD, 360, 'ComponentUnavailable'],
  ['a very slow start long ago', unknown('K3sStarting'), 900, NO_POD, 480, 'ComponentUnavailable'],
  ['a wait for other servers', unknown('WaitingForPeers'), 90, NO_POD, 1, 'ComponentUnavailable'],
  [
    'a slow start, if the API is down',
    unknown('K3sStarting'),
    90,
    failed('APIServerNotAnswering'),
    1,
    'APIServerNotAnswering',
  ],
])('excuses only what may still be starting: after %s', (...[, k3s, startS, result, laterS, reason]) => {
  const warmUp = createWarmUp()
  warmUp.observe(k3s, 0)
  warmUp.observe(PASSED, startS * 1000)
  warmUp.observe(PASSED, (startS + laterS) * 1000)
  expect(warmUp.excuse(result, (startS + laterS) * 1000).reason).toBe(reason)
})
