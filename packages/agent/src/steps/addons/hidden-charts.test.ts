import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { STATIC_CHARTS_DIR, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'

const fresh = createPreparedHostFactory()

it("a cached chart gets an empty index page, which k3s serves instead of the folder's list", async () => {
  const root = await fresh('manifests.set')
  await executeStepOnFakeHost({ root, order: orderForCase('manifests.set', 0) })
  expect(readFileSync(`${root}${STATIC_CHARTS_DIR}/index.html`, 'utf8')).toBe('')
})

it('a chart that is already on the server is hidden with the next change of any manifest', async () => {
  const root = await fresh('manifests.set')
  mkdirSync(`${root}${STATIC_CHARTS_DIR}`, { recursive: true })
  writeFileSync(`${root}${STATIC_CHARTS_DIR}/drover-shop.0123456789abcdef.tgz`, 'chart')
  const params = STEP_TEST_PARAMS['manifests.set']
  const files = params.files.map(({ name, sha256 }) => ({ name, sha256 }))
  const order = { ...orderForCase('manifests.set', 0), params: { ...params, files } } as TypedOrder
  await executeStepOnFakeHost({ root, order })
  expect(readdirSync(`${root}${STATIC_CHARTS_DIR}`)).toEqual([
    'drover-shop.0123456789abcdef.tgz',
    'index.html',
  ])
})
