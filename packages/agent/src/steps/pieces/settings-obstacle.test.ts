import { createModels } from '@drover/test/contracts/step/models.ts'
import { PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { expect, it } from 'vitest'
import { settingsObstacle } from './settings-obstacle.ts'

const fresh = createModels()
const NODE = JSON.stringify({
  metadata: { name: 'one', annotations: { 'k3s.io/node-args': '["server","--disable","traefik"]' } },
  status: { addresses: [], nodeInfo: { kubeletVersion: 'v1.36.2+k3s1' } },
})

it('blocks adoption when k3s runs with other settings than the plan compared', async () => {
  const host = createFakeHost({ root: await fresh('k3s.adopt'), answer: () => ({ status: 200, body: NODE }) })
  const params = PARAMS['k3s.adopt']
  expect(await settingsObstacle(host, { ...params, running: { disable: ['traefik'] } })).toBeNull()
  expect(await settingsObstacle(host, { ...params, running: {} })).toContain('restarted with other settings')
})
