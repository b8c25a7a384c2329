import { expect, it } from 'vitest'
import { offeredLimits } from './hub.ts'
import { DEFAULT_HUB_LIMITS } from './policy.ts'

it('asks for half as many heartbeats beyond 1,000 sessions, and still gets one before its own time limit', () => {
  expect(offeredLimits(DEFAULT_HUB_LIMITS, 999)).toMatchObject({ heartbeatMs: 15_000, deadMs: 45_000 })
  const slow = offeredLimits(DEFAULT_HUB_LIMITS, 1_000)
  expect(slow).toMatchObject({ heartbeatMs: 30_000, deadMs: 90_000 })
  expect(slow.heartbeatMs).toBeLessThan(DEFAULT_HUB_LIMITS.times.dead)
})
