import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { ClusterNameSchema, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const AT = '/var/lib/drover/snapshots'
const order = (change: Partial<StepParams<'snapshot.delete'>> = {}): TypedOrder =>
  ({
    ...orderForCase('snapshot.delete'),
    params: { ...STEP_TEST_PARAMS['snapshot.delete'], ...change },
  }) as TypedOrder

describe('snapshot.delete', () => {
  it('deletes the snapshot, reports the freed bytes and keeps the others', async () => {
    const root = await fresh('snapshot.delete')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { bytes: 17 },
    })
    expect([existsSync(`${root}${AT}/older`), existsSync(`${root}${AT}/first/meta.json`)]).toEqual([
      false,
      true,
    ])
  })

  it('never deletes the last good snapshot', async () => {
    const root = await fresh('snapshot.delete')
    rmSync(`${root}${AT}/first`, { recursive: true })
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.last',
      undone: 'nothing-to-undo',
    })
    expect(existsSync(`${root}${AT}/older/meta.json`)).toBe(true)
  })

  it("the last consistent snapshot isn't deleted when the only other one is degraded", async () => {
    const root = await fresh('snapshot.delete')
    const file = `${root}${AT}/first/meta.json`
    writeFileSync(file, readFileSync(file, 'utf8').replace('"consistent"', '"degraded"'))
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.last',
    })
    expect(await executeStepOnFakeHost({ root, order: order({ name: 'first' }) })).toMatchObject({
      type: 'FAILED',
    })
  })

  it.each<[string, (file: string) => void]>([
    ['missing', (file) => rmSync(file)],
    ['truncated', (file) => writeFileSync(file, 'x')],
    ['corrupted', (file) => writeFileSync(file, Buffer.alloc(readFileSync(file).length))],
  ])("keeps the last good snapshot when the other one's data file is %s", async (_what, damage) => {
    const root = await fresh('snapshot.delete')
    damage(`${root}${AT}/first/state.db`)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.last',
    })
    const again = await fresh('snapshot.delete')
    damage(`${again}${AT}/first/state.db`)
    expect(await executeStepOnFakeHost({ root: again, order: order({ name: 'first' }) })).toMatchObject({
      type: 'DONE',
    })
  })

  it("refuses to delete another cluster's snapshot", async () => {
    const root = await fresh('snapshot.delete')
    expect(
      await executeStepOnFakeHost({ root, order: order({ cluster: ClusterNameSchema.parse('other') }) }),
    ).toMatchObject({ type: 'FAILED', code: 'snapshot.cluster' })
  })
})
