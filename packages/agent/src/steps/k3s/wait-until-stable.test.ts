import { expect, it } from 'vitest'
import { POLLS_AFTER_RESTART, waitUntilK3sStable } from './wait-until-stable.ts'

it.each([[[0, 0, 0, 0]], [[700, 700, 700, 700]], [[900, 0, 0, 0]]])(
  'a restarted kubelet is polled for the last time 3 s after it first responded, with polls of %j ms',
  async (pollsMs) => {
    let now = 0
    const beganAt: number[] = []
    const respondedAt: number[] = []
    const state = async () => {
      beganAt.push(now)
      now += pollsMs[beganAt.length - 1]
      return { active: 'active' }
    }
    const host = {
      pause: async (ms: number) => void (now += ms),
      files: { text: async () => null },
      units: { state, log: async () => ({ cursor: '', lines: [] }) },
      kube: { isKubeletHealthy: async () => respondedAt.push(now) > 0 },
    }
    const context = { order: { id: 'o' }, elapsed: () => now, reportProgress: () => undefined }
    await waitUntilK3sStable(host as never, context as never, {
      role: 'agent',
      datastore: 'sqlite',
      polls: POLLS_AFTER_RESTART,
    })
    expect(beganAt.slice(1).map((at) => at - respondedAt[0])).toEqual([1_000, 2_000, 3_000])
  },
)
