import { k3sLogLine } from '@drover/test/kit/host-model/k3s.ts'
import { expect, it } from 'vitest'
import { createPauseUntilReady, waitUntilK3sUp } from './wait-until-up.ts'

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

it('a wait for k3s reports what it has kept logging for a minute, once', async () => {
  let now = 0
  const waiting = (port: number): string =>
    `Waiting for containerd startup: dial tcp :${String(port)}: refused`
  const host = {
    pause: async (ms: number) => void (now += ms),
    files: { stat: async () => null, text: async () => null },
    units: {
      state: async () => ({ load: 'loaded', active: now < 90_000 ? 'activating' : 'active', restarts: 0 }),
      log: async () => ({ lines: [k3sLogLine('info', waiting(now))], cursor: 'end' }),
    },
  }
  const reports: string[] = []
  const context = {
    elapsed: () => now,
    reportProgress: (text: string) => void reports.push(text),
    signal: new AbortController().signal,
  }
  await waitUntilK3sUp(host as never, context, { role: 'server', cursor: '', restarts: 0 })
  expect(reports).toEqual(['k3s is starting', `k3s is starting; it keeps logging: ${waiting(0)}`])
})
