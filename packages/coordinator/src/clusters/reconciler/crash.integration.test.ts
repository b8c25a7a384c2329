import { rmSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  crashAndResume,
  runWithoutCrash,
  createDataDirTemplate,
} from '@drover/test/kit/coordinator/crash-harness.ts'

const SAMPLE_COUNT = 6
const EXPECTED_STEPS = [
  ...['binary.install', 'k3s.config', 'manifests.set', 'k3s.start', 'kubeconfig.read', 'k3s.uninstall'].map(
    (kind) => `node-1 ${kind}`,
  ),
  ...['binary.install', 'k3s.config', 'k3s.start', 'k3s.uninstall'].map((kind) => `node-2 ${kind}`),
]
const fixture = {} as { template: string; moments: number; ledger: string[] }

beforeAll(async () => {
  fixture.template = await createDataDirTemplate()
  Object.assign(fixture, await runWithoutCrash(fixture.template))
})
afterAll(() => rmSync(fixture.template, { recursive: true, force: true }))

describe('coordinator crash recovery', () => {
  it("runs each step once when the coordinator isn't killed", () => {
    expect(fixture.ledger).toEqual(EXPECTED_STEPS)
  })

  it.each(Array.from({ length: SAMPLE_COUNT }, (_, index) => index))(
    'resumes without repeating a step after a kill at sampled crash point %i',
    async (index) => {
      // Odd crash points are before a commit and even ones after it. The sample has both, spread over the
      // cluster's lifecycle.
      const crashPoint = Math.min(
        fixture.moments,
        Math.round(((index + 0.5) * fixture.moments) / SAMPLE_COUNT / 2) * 2 + (index % 2),
      )
      const { signal, ledger } = await crashAndResume(fixture.template, crashPoint)
      expect([signal, ledger]).toEqual(['SIGKILL', EXPECTED_STEPS])
    },
  )
})
