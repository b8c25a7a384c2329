import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { DroverError, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const FOLDER = '/var/lib/drover/snapshots/older'
const SNAPSHOT = STEP_TEST_PARAMS['snapshot.copy'].snapshot
const order = (change: Partial<StepParams<'snapshot.copy'>['snapshot']> = {}): TypedOrder =>
  ({ ...orderForCase('snapshot.copy'), params: { snapshot: { ...SNAPSHOT, ...change } } }) as TypedOrder
const uploads = (root: string): unknown => Object.keys(readHostState(root).uploads)

describe('snapshot.copy', () => {
  it('uploads the snapshot under its cluster and name, and changes nothing on the host', async () => {
    const root = await fresh('snapshot.copy')
    const end = await executeStepOnFakeHost({ root, order: order() })
    expect(end).toMatchObject({ type: 'DONE', recovered: false })
    expect(uploads(root)).toEqual(['https://10.0.0.1:8443/snapshots/copies/home/older'])
  })

  it('uploads nothing when the snapshot is corrupt', async () => {
    const root = await fresh('snapshot.copy')
    const bytes = readFileSync(`${root}${FOLDER}/state.db`)
    bytes[3] = (bytes[3] ?? 0) ^ 1
    writeFileSync(`${root}${FOLDER}/state.db`, bytes)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.damaged',
    })
    expect(uploads(root)).toEqual([])
  })

  it.each<[string, (root: string) => void, Partial<typeof SNAPSHOT>, string]>([
    ['is gone', (root) => rmSync(`${root}${FOLDER}`, { recursive: true }), {}, 'snapshot.unknown'],
    ['is torn', (root) => rmSync(`${root}${FOLDER}/meta.json`), {}, 'snapshot.unknown'],
    ['is another one', () => undefined, { sha256: 'd'.repeat(64) }, 'snapshot.exists'],
    [
      'is of another cluster',
      () => undefined,
      { cluster: 'other' as typeof SNAPSHOT.cluster },
      'snapshot.exists',
    ],
  ])('a backup upload is refused when the snapshot %s', async (...[, change, params, code]) => {
    const root = await fresh('snapshot.copy')
    change(root)
    expect(await executeStepOnFakeHost({ root, order: order(params) })).toMatchObject({
      type: 'FAILED',
      code,
      undone: 'nothing-to-undo',
    })
  })

  it('a backup upload fails with code copy.unreached when no coordinator address responds', async () => {
    const root = await fresh('snapshot.copy')
    const uploaded = () => Promise.reject(new DroverError('copy.unreached', '10.0.0.1:8443: no answer'))
    const host = withHostOverrides(fakeHostAt(root), { net: { uploaded } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'copy.unreached',
      message: '10.0.0.1:8443: no answer',
    })
  })

  it("a backup upload fails with the coordinator's own error when the coordinator rejects it", async () => {
    const root = await fresh('snapshot.copy')
    const uploaded = () => Promise.reject(new DroverError('copy.space', '3 MB are free'))
    const host = withHostOverrides(fakeHostAt(root), { net: { uploaded } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'copy.space',
      message: '3 MB are free',
    })
  })

  it("a backup upload fails if the coordinator doesn't have the whole file afterwards", async () => {
    const root = await fresh('snapshot.copy')
    const host = withHostOverrides(fakeHostAt(root), { net: { upload: async () => ({ sent: 1 }) } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'copy.range',
    })
  })
})
