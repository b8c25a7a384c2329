import { captureHostState, executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { setAvailableMemory } from '@drover/test/kit/fake-host/sim-drill.ts'
import type { TypedOrder } from '@drover/protocol'
import { writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const { snapshot, k3s } = STEP_TEST_PARAMS['backup.drill']
const replaceBinary = (root: string): void => writeFileSync(`${root}/usr/local/bin/k3s`, 'a newer k3s')

it.each([
  ['too little memory', {}, (root: string) => setAvailableMemory(root, 500), { code: 'drill.host' }],
  ['missing objects', { snapshot: { ...snapshot, objects: 9 } }, null, { code: 'drill.failed' }],
  ['another snapshot', { snapshot: { ...snapshot, sha256: 'b'.repeat(64) } }, null, { code: 'copy.damaged' }],
  ['another k3s installed', {}, replaceBinary, { type: 'DONE' }],
  ['a k3s download that differs', { k3s: { ...k3s, sha256: 'b'.repeat(64) } }, null, { code: 'binary.hash' }],
])('backup.drill with %s leaves the host as it was', async (...[, params, prepare, end]) => {
  const root = await fresh('backup.drill')
  prepare?.(root)
  const before = captureHostState(root, true)
  const order = { ...orderForCase('backup.drill'), params: { snapshot, k3s, ...params } } as TypedOrder
  expect(await executeStepOnFakeHost({ root, order })).toMatchObject(end)
  expect(captureHostState(root, true)).toEqual(before)
})
