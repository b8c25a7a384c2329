import { expect, it } from 'vitest'
import { sessionTimesOf } from './session.ts'

it.each([
  [1, 15_000, 45_000],
  [15_000, 15_000, 45_000],
  [30_000, 30_000, 90_000],
  [600_000, 30_000, 90_000],
])('asked for a heartbeat every %i ms, sends one every %i ms', (heartbeatMs, heartbeat, dead) => {
  expect(sessionTimesOf({ heartbeat: 15_000, dead: 45_000 }, { heartbeatMs })).toEqual({ heartbeat, dead })
})
