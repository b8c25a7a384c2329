import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { DroverError, type StepParams, type TypedOrder } from '@drover/protocol'
import { carryOut } from '@drover/test/contracts/step/carry-out.ts'
import { createModels } from '@drover/test/contracts/step/models.ts'
import { hostOf, orderOf, PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { readWorld } from '@drover/test/kit/fake-host/world.ts'
import { standIn } from '@drover/test/kit/fake-host/stand-in.ts'
import { describe, expect, it } from 'vitest'

const fresh = createModels()
const FOLDER = '/var/lib/drover/snapshots/older'
const SNAPSHOT = PARAMS['snapshot.copy'].snapshot
const order = (change: Partial<StepParams<'snapshot.copy'>['snapshot']> = {}): TypedOrder =>
  ({ ...orderOf('snapshot.copy'), params: { snapshot: { ...SNAPSHOT, ...change } } }) as TypedOrder
const uploads = (root: string): unknown => Object.keys(readWorld(root).uploads)

describe('snapshot.copy', () => {
  it('uploads the snapshot under its cluster and name, and changes nothing on the host', async () => {
    const root = await fresh('snapshot.copy')
    const end = await carryOut({ root, order: order() })
    expect(end).toMatchObject({ type: 'DONE', recovered: false })
    expect(uploads(root)).toEqual(['https://10.0.0.1:8443/snapshots/copies/home/older'])
  })

  it('uploads nothing when the snapshot is corrupt', async () => {
    const root = await fresh('snapshot.copy')
    const bytes = readFileSync(`${root}${FOLDER}/state.db`)
    bytes[3] = (bytes[3] ?? 0) ^ 1
    writeFileSync(`${root}${FOLDER}/state.db`, bytes)
    expect(await carryOut({ root, order: order() })).toMatchObject({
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
  ])('refuses when the snapshot %s', async (...[, change, params, code]) => {
    const root = await fresh('snapshot.copy')
    change(root)
    expect(await carryOut({ root, order: order(params) })).toMatchObject({
      type: 'FAILED',
      code,
      undone: 'nothing-to-undo',
    })
  })

  it('fails with copy.unreached when no coordinator address responds', async () => {
    const root = await fresh('snapshot.copy')
    const uploaded = () => Promise.reject(new DroverError('copy.unreached', '10.0.0.1:8443: no answer'))
    const host = standIn(hostOf(root), { net: { uploaded } })
    expect(await carryOut({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'copy.unreached',
      message: '10.0.0.1:8443: no answer',
    })
  })

  it("fails with the coordinator's error", async () => {
    const root = await fresh('snapshot.copy')
    const uploaded = () => Promise.reject(new DroverError('copy.space', '3 MB are free'))
    const host = standIn(hostOf(root), { net: { uploaded } })
    expect(await carryOut({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'copy.space',
      message: '3 MB are free',
    })
  })

  it('verifies with the coordinator that the upload is complete', async () => {
    const root = await fresh('snapshot.copy')
    const host = standIn(hostOf(root), { net: { upload: async () => ({ sent: 1 }) } })
    expect(await carryOut({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'copy.range',
    })
  })
})
