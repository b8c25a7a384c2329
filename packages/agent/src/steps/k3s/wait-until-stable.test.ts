import { expect, it } from 'vitest'
import { POLLS_AFTER_RESTART, waitUntilK3sStable } from './wait-until-stable.ts'

it.each([0, 700])(
  'a restarted kubelet is watched for three seconds if a poll takes %i ms',
  async (pollMs) => {
    let now = 0
    const seenAt: number[] = []
    const host = {
      pause: async (ms: number) => void (now += ms),
      files: { text: async () => null },
      units: {
        state: async () => ((now += pollMs), { active: 'active' }),
        log: async () => ({ cursor: '', lines: [] }),
      },
      kube: { isKubeletHealthy: async () => seenAt.push(now) > 0 },
    }
    const context = { order: { id: 'o' }, elapsed: () => now, reportProgress: () => undefined }
    await waitUntilK3sStable(host as never, context as never, {
      role: 'agent',
      datastore: 'sqlite',
      polls: POLLS_AFTER_RESTART,
    })
    expect(seenAt.map((at) => at - pollMs)).toEqual([0, 1_000, 2_000, 3_000])
  },
)
