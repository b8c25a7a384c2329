import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parseSpec, type SpecFiles } from '@drover/protocol/spec'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '../../kit/coordinator/coordinator.ts'

describe('released specs', () => {
  let coordinator: TestCoordinator
  beforeAll(async () => {
    coordinator = await startTestCoordinator()
    const { releases, channels } = coordinator.context
    Object.assign(releases, {
      read: async () => ({ url: '', text: `${'a'.repeat(64)}  k3s\n`, failure: null }),
    })
    Object.assign(channels, { read: async () => ({ url: '', version: 'v1.36.2+k3s1' }) })
  })
  afterAll(() => coordinator.remove())

  it.each(['0d90f54', '3312bca9', 'f833f116'])(
    'every spec that %s accepted is still planned',
    async (release) => {
      const file = new URL(`../../fixtures/released-specs/${release}.jsonl`, import.meta.url)
      const lines = readFileSync(file, 'utf8').trim().split('\n')
      const token = await coordinator.token('admin')
      const refused = []
      for (const body of lines.map((line) => JSON.parse(line) as { spec: string; files?: SpecFiles })) {
        const parsed = parseSpec(body.spec, null, body.files)
        const cluster = parsed.spec === null ? (parsed.asked?.cluster ?? 'home') : parsed.spec.cluster
        const { status, text } = await callApi(coordinator, `POST /api/v1/clusters/${cluster}/forecast`, {
          token,
          body,
        })
        if (status !== 201) refused.push([body.spec, text])
      }
      expect([lines.length > 10, refused]).toEqual([true, []])
    },
  )
})
