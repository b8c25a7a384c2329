import { expect, it } from 'vitest'
import { createPauseUntilReady } from './wait-until-up.ts'

it("pauses in full until k3s's unit touches its marker, then briefly while the unit becomes active", async () => {
  let now = 0
  const pauses = await createPauseUntilReady({
    pause: async (ms: number) => void (now += ms),
    files: { stat: async () => ({ modifiedMs: now < 1_300 ? 1 : 2 }) },
  } as never)
  const lengths = []
  for (let count = 0; count < 5; count += 1) {
    const from = now
    await pauses.pause(1_000)
    lengths.push(now - from)
  }
  expect(lengths).toEqual([1_000, 400, 100, 100, 1_000])
})
