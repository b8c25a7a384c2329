import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { ClusterNameSchema, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const SERVER = '/var/lib/rancher/k3s/server'
const order = (change: Partial<StepParams<'snapshot.tidy'>> = {}): TypedOrder =>
  ({
    ...orderForCase('snapshot.tidy'),
    params: { ...STEP_TEST_PARAMS['snapshot.tidy'], ...change },
  }) as TypedOrder
const snapshots = (root: string): readonly string[] => readdirSync(`${root}/var/lib/drover/snapshots`)
const folders = (root: string): readonly string[] =>
  readdirSync(`${root}${SERVER}`).filter((name) => name.startsWith('db'))

describe('snapshot.tidy', () => {
  it('removes and reports old snapshots and rollback copies, and keeps the rest', async () => {
    const root = await fresh('snapshot.tidy')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { snapshots: ['before-v1.35.1-k3s1-1'], folders: ['db.before-2'], bytes: 28 },
    })
    expect([snapshots(root), folders(root)]).toEqual([
      ['before-v1.36.1-k3s1-1', 'first'],
      ['db', 'db.before-3'],
    ])
  })

  it('removes the old datastores that it is told to, but only beside a complete etcd', async () => {
    const root = await fresh('snapshot.tidy')
    const oldDatastores = ['before-etcd-1', 'db/state.db.migrated']
    const tidy = async (place: number): Promise<readonly string[]> => {
      const { id } = orderForCase('snapshot.tidy', place)
      await executeStepOnFakeHost({ root, order: { ...order({ oldDatastores }), id } })
      return [...oldDatastores, 'db.before-move'].filter((path) => existsSync(`${root}${SERVER}/${path}`))
    }
    for (const path of ['before-etcd-1', 'db.before-move', 'db/etcd/member/wal'])
      mkdirSync(`${root}${SERVER}/${path}`, { recursive: true })
    expect(await tidy(1)).toEqual(['before-etcd-1', 'db.before-move'])
    renameSync(`${root}${SERVER}/db/state.db`, `${root}${SERVER}/db/state.db.migrated`)
    expect(await tidy(2)).toEqual(['db.before-move'])
  })

  it("cleanup empties a symlinked rollback copy's target, unless that is the live datastore", async () => {
    const root = await fresh('snapshot.tidy')
    renameSync(`${root}${SERVER}/db.before-2`, `${root}/ssd`)
    symlinkSync(`${root}/ssd`, `${root}${SERVER}/db.before-2`)
    const shared = await fresh('snapshot.tidy')
    renameSync(`${shared}${SERVER}/db`, `${shared}/ssd`)
    rmSync(`${shared}${SERVER}/db.before-2`, { recursive: true })
    for (const name of ['db', 'db.before-2']) symlinkSync(`${shared}/ssd`, `${shared}${SERVER}/${name}`)
    for (const name of readdirSync(`${shared}/ssd`)) utimesSync(`${shared}/ssd/${name}`, 1, 1)
    for (const one of [root, shared]) {
      await executeStepOnFakeHost({ root: one, order: order({ keep: 0 }) })
      expect(folders(one)).toEqual(['db'])
    }
    expect(readdirSync(`${root}/ssd`)).toEqual([])
    expect(readdirSync(`${shared}/ssd`)).toContain('state.db')
  })

  it('snapshot.tidy removes nothing when there are no more snapshots and copies than it must keep', async () => {
    const root = await fresh('snapshot.tidy')
    expect(await executeStepOnFakeHost({ root, order: order({ keep: 2 }) })).toMatchObject({
      type: 'DONE',
      result: { snapshots: [], folders: [] },
    })
    expect([snapshots(root).length, folders(root).length]).toEqual([3, 3])
  })

  it("cleanup takes a rollback copy's age from its newest file, not from the directory's mtime", async () => {
    const root = await fresh('snapshot.tidy')
    writeFileSync(`${root}${SERVER}/db.before-2/state.db-wal`, '')
    utimesSync(`${root}${SERVER}/db.before-2`, 1, 1)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { folders: ['db.before-3'] },
    })
  })

  it("snapshot.tidy keeps the rollback copy of an unfinished restore, and refuses another cluster's host", async () => {
    const root = await fresh('snapshot.tidy')
    writeFileSync(
      `${root}/var/lib/drover/claim.json`,
      JSON.stringify({ cluster: 'home', incarnation: 2, seed: orderForCase('snapshot.tidy').audience }),
    )
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { folders: [] },
    })
    expect(existsSync(`${root}${SERVER}/db.before-3`)).toBe(true)
    const other = await fresh('snapshot.tidy')
    expect(
      await executeStepOnFakeHost({
        root: other,
        order: order({ cluster: ClusterNameSchema.parse('other') }),
      }),
    ).toMatchObject({ type: 'FAILED', code: 'order.claim' })
  })
})
