import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { K3S_LAYOUT } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it } from 'vitest'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { keepTraefikCrds } from './keep-traefik-crds.ts'

const fresh = createPreparedHostFactory()
const MANIFEST = `${K3S_LAYOUT.data}/server/manifests/traefik.yaml`
const RUNNING = { [MANIFEST]: '', [HOST_PATHS.wasActive]: '' }
const DISABLED = { disable: ['servicelb', 'traefik'] }

const hostWith = async (files: Record<string, string>): Promise<string> => {
  const root = await fresh('k3s.config')
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(root + path), { recursive: true })
    writeFileSync(root + path, text)
  }
  return root
}

const requestsFor = async (files: Record<string, string>, config: object) => {
  const requests: object[] = []
  const change = async (request: object) => (requests.push(request), { status: 200, body: '' })
  const host = withHostOverrides(fakeHostAt(await hostWith(files)), { kube: { change } })
  await keepTraefikCrds(host, { role: 'server', config })
  return requests
}

it("disabling k3s's Traefik first detaches the chart of its CRDs", async () => {
  expect(await requestsFor(RUNNING, DISABLED)).toMatchObject([
    {
      method: 'PATCH',
      path: expect.stringMatching(/helmcharts\/traefik-crd$/) as string,
      body: {
        metadata: { annotations: { 'helmcharts.helm.cattle.io/unmanaged': 'true' }, finalizers: null },
      },
    },
    { method: 'DELETE', path: expect.stringContaining('clusterrolebindings') as string },
  ])
})

it('the chart is attached again if Traefik is enabled before k3s has restarted', async () => {
  const files = { ...RUNNING, [K3S_LAYOUT.dropIn]: 'disable:\n  - "traefik"\n' }
  expect(await requestsFor(files, DISABLED)).toEqual([])
  expect(await requestsFor(files, {})).toMatchObject([
    { body: { metadata: { annotations: { 'helmcharts.helm.cattle.io/unmanaged': null } } } },
  ])
})

it('a server that has never run Traefik needs no API', async () => {
  expect(await requestsFor({ [MANIFEST]: '' }, DISABLED)).toEqual([])
  expect(await requestsFor({ [HOST_PATHS.wasActive]: '' }, DISABLED)).toEqual([])
})

it("the settings aren't written while the API is down", async () => {
  const root = await hostWith(RUNNING)
  const params = STEP_TEST_PARAMS['k3s.config']
  const order = {
    ...orderForCase('k3s.config', 0),
    params: { ...params, config: { ...params.config, ...DISABLED } },
  }
  expect(JSON.stringify(await executeStepOnFakeHost({ root, order }))).toContain('k3s.traefik-crds')
  expect(await fakeHostAt(root).files.text(K3S_LAYOUT.dropIn)).toBeNull()
})
