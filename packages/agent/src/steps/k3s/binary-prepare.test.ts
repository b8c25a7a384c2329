import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { DROVER_LAYOUT, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const { unpack: _unpack, pull: _pull, ...NEXT } = STEP_TEST_PARAMS['binary.prepare']

const prepare = (root: string, host = fakeHostAt(root), pull: string[] = []) => {
  const order = {
    ...orderForCase('binary.prepare', 10),
    params: { ...NEXT, unpack: false, pull },
  } as TypedOrder
  return executeStepOnFakeHost({ root, host, order })
}
const install = (root: string, host = createFakeHost({ root, origin: () => null })) =>
  executeStepOnFakeHost({
    root,
    host,
    order: { ...orderForCase('binary.install', 11), params: NEXT } as TypedOrder,
  })

it("a prepared release is installed without a download, although an image couldn't be pulled", async () => {
  const root = await fresh('binary.prepare')
  const run = async () => ({
    code: 1,
    stdout: '',
    stderr: 'level=fatal msg="429 Too Many"\n',
    timedOut: false,
  })
  expect(
    await prepare(root, withHostOverrides(fakeHostAt(root), { units: { run } }), ['dns:2']),
  ).toMatchObject({
    message: "dns:2 can't be pulled: 429 Too Many",
  })
  expect(await install(root)).toMatchObject({ result: { bytes: 0, from: 'present' } })
  expect(existsSync(`${root}${DROVER_LAYOUT.preparedRelease}`)).toBe(false)
})

it('a prepared file that was damaged is downloaded again', async () => {
  const root = await fresh('binary.prepare')
  await prepare(root)
  writeFileSync(`${root}${DROVER_LAYOUT.preparedRelease}/${NEXT.sha256}`, 'damaged')
  expect(await install(root, fakeHostAt(root))).toMatchObject({ result: { from: 'release' } })
})

it("a preparation doesn't take the disk space that the installation needs", async () => {
  const root = await fresh('binary.prepare')
  const host = withHostOverrides(fakeHostAt(root), { files: { freeBytes: async () => 1.2e9 } })
  expect(await prepare(root, host)).toMatchObject({ code: 'step.space' })
  expect(await install(root, host)).toMatchObject({ result: { from: 'release' } })
})

it('a preparation replaces a damaged file instead of reporting it as ready', async () => {
  const root = await fresh('binary.prepare')
  mkdirSync(`${root}${DROVER_LAYOUT.preparedRelease}`, { recursive: true })
  writeFileSync(`${root}${DROVER_LAYOUT.preparedRelease}/${NEXT.sha256}`, 'damaged')
  await prepare(root)
  expect(await install(root)).toMatchObject({ result: { from: 'present' } })
})
