import { readFileSync, writeFileSync } from 'node:fs'
import { K3S_LAYOUT, type K3sConfig, type TypedOrder } from '@drover/protocol'
import { captureHostState, executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { expect, it } from 'vitest'
import { readK3sConfigFact } from '../../facts/readers/config.ts'
import { readChangedFiles } from '../../host/read/changed-files.ts'
import { k3sSettingsDigest, readK3sStartRecord } from '../../host/read/k3s-markers.ts'

const KIND = 'k3s.merge-settings'
const PARAMS = STEP_TEST_PARAMS[KIND]
const fresh = createPreparedHostFactory()
const order = (more: K3sConfig = {}): TypedOrder =>
  ({ ...orderForCase(KIND, 0), params: { ...PARAMS, config: { ...PARAMS.config, ...more } } }) as TypedOrder

it("moves only the named keys, and k3s doesn't need a restart afterwards", async () => {
  const root = await fresh(KIND)
  writeFileSync(`${root}${K3S_LAYOUT.adopted}`, '# mine\nwrite-kubeconfig-mode: "644"\nv: 2\ntls-san+: [a]\n')
  expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
  expect(readFileSync(`${root}${K3S_LAYOUT.adopted}`, 'utf8')).toBe('# mine\nv: 2\ntls-san+: [a]\n')
  const host = createFakeHost({ root })
  expect((await readK3sConfigFact(host))?.kept).toEqual({ v: ['2'] })
  expect((await readK3sStartRecord(host))?.settings).toBe(await k3sSettingsDigest(host, 'server'))
  expect(await readChangedFiles(host, 'server')).toEqual([])
})

it('a kept setting under an alias is moved by its usual name', async () => {
  const root = await fresh(KIND)
  const key = 'kube-controller-manager-arg'
  writeFileSync(
    `${root}${K3S_LAYOUT.adopted}`,
    'write-kubeconfig-mode: "644"\nkube-controller-arg: v=2\nv: 2\n',
  )
  expect((await readK3sConfigFact(createFakeHost({ root })))?.kept?.[key]).toEqual(['v=2'])
  const params = { ...PARAMS, keys: [...PARAMS.keys, key], config: { ...PARAMS.config, [key]: ['v=2'] } }
  const moving = { ...order(), params } as TypedOrder
  expect(await executeStepOnFakeHost({ root, order: moving })).toMatchObject({ type: 'DONE' })
  expect(readFileSync(`${root}${K3S_LAYOUT.adopted}`, 'utf8')).toBe('v: 2\n')
})

it.each<K3sConfig>([{ 'write-kubeconfig-mode': '666' }, { debug: true }])(
  'refuses an order that would change what k3s reads: %j',
  async (more) => {
    const root = await fresh(KIND)
    const before = captureHostState(root)
    expect(await executeStepOnFakeHost({ root, order: order(more) })).toMatchObject({ code: 'k3s.adopt' })
    expect(captureHostState(root)).toEqual(before)
  },
)
