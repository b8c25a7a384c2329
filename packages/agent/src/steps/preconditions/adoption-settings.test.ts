import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { expect, it } from 'vitest'
import { checkAdoptionSettings } from '../k3s/k3s-adopt.ts'

const fresh = createPreparedHostFactory()
const NODE = JSON.stringify({
  metadata: { name: 'one', annotations: { 'k3s.io/node-args': '["server","--disable","traefik"]' } },
  status: { addresses: [], nodeInfo: { kubeletVersion: 'v1.36.2+k3s1' } },
})

it('adoption is blocked when k3s was restarted with different settings after the plan was made', async () => {
  const host = createFakeHost({ root: await fresh('k3s.adopt'), answer: () => ({ status: 200, body: NODE }) })
  const params = STEP_TEST_PARAMS['k3s.adopt']
  expect(await checkAdoptionSettings(host, { ...params, running: { disable: ['traefik'] } })).toBeNull()
  expect(await checkAdoptionSettings(host, { ...params, running: {} })).toContain(
    'restarted with other settings',
  )
})

it('adoption is blocked when the config was edited after the plan was made', async () => {
  const root = await fresh('k3s.adopt')
  const folder = `${root}${K3S_LAYOUT.data}/agent`
  mkdirSync(folder, { recursive: true })
  writeFileSync(`${folder}/client-kubelet.crt`, '')
  utimesSync(`${folder}/client-kubelet.crt`, 100, 100)
  writeFileSync(`${root}${K3S_LAYOUT.configFile}`, 'disable: [traefik]\ntls-san: [k3s.example]\n')
  const host = createFakeHost({ root, answer: () => ({ status: 200, body: NODE }) })
  const params = { ...STEP_TEST_PARAMS['k3s.adopt'], running: { disable: ['traefik'] } }
  expect(await checkAdoptionSettings(host, params)).toMatch(/hasn't read these edits.*tls-san/)
})
