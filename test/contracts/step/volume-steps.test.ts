import { existsSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import type { HostWriter } from '@drover/agent'
import { DAY_MS, DroverError, type StepKind, STEPS } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { removeAbandonedStaging } from '../../../packages/agent/src/host/staging-folders.ts'
import { readHostState, updateHostState } from '../../kit/fake-host/host-state.ts'
import { withHostOverrides } from '../../kit/fake-host/override-host.ts'
import { executeStepOnFakeHost } from './execute-order.ts'
import { createPreparedHostFactory } from './prepared-hosts.ts'
import { fakeHostAt, orderForCase } from './step-case.ts'
import { PATHS, READY_POD, STORAGE, VOLUME_FOLDER } from './volume-cases.ts'

const fresh = createPreparedHostFactory()

type Options = { params?: object; restic?: HostWriter['restic']['run']; index?: number }
type KubeObject = Record<'metadata' | 'spec', Record<string, unknown>>

const run = (root: string, kind: StepKind, { params = {}, restic, index = 0 }: Options = {}) => {
  const order = orderForCase(kind, index)
  const host = withHostOverrides(fakeHostAt(root), restic === undefined ? {} : { restic: { run: restic } })
  return executeStepOnFakeHost({ root, host, order: { ...order, params: { ...order.params, ...params } } })
}
const objectAt = (root: string, name: keyof typeof PATHS) =>
  readHostState(root).objects[PATHS[name]] as KubeObject
const failing = async () => {
  throw new DroverError('volume.damaged', 'damaged')
}

describe('volume.backup', () => {
  it.each([
    '/',
    '/etc',
    STORAGE,
    `${STORAGE}/../../../../../etc`,
    `${STORAGE}2/data`,
    `${VOLUME_FOLDER}/link`,
    `${VOLUME_FOLDER}/link/drover`,
    `${VOLUME_FOLDER}/file`,
  ])('refuses the path %s', async (path) => {
    const root = await fresh('volume.backup')
    mkdirSync(`${root}${STORAGE}2/data`, { recursive: true })
    symlinkSync('../../../../../../etc', `${root}${VOLUME_FOLDER}/link`)
    writeFileSync(`${root}${VOLUME_FOLDER}/file`, '')
    const end = await run(root, 'volume.backup', { params: { source: { storage: STORAGE, path } } })
    expect(end).toMatchObject({ type: 'FAILED', code: 'volume.path' })
  })

  it('recognizes a database in a subfolder', async () => {
    const root = await fresh('volume.backup')
    expect(await run(root, 'volume.backup')).toMatchObject({ result: { database: null } })
    mkdirSync(`${root}${VOLUME_FOLDER}/pgdata`)
    writeFileSync(`${root}${VOLUME_FOLDER}/pgdata/PG_VERSION`, '15')
    expect(await run(root, 'volume.backup', { index: 1 })).toMatchObject({
      result: { database: 'PostgreSQL' },
    })
  })

  it('recognizes SQLite by its header, under any name and deep in the volume', async () => {
    const root = await fresh('volume.backup')
    const folder = `${root}${VOLUME_FOLDER}/a/b/c/d/e`
    mkdirSync(folder, { recursive: true })
    writeFileSync(`${folder}/other.db`, Buffer.alloc(4096))
    expect(await run(root, 'volume.backup')).toMatchObject({ result: { database: null } })
    const database = new DatabaseSync(`${folder}/library`)
    database.exec('create table item (name)')
    database.close()
    expect(await run(root, 'volume.backup', { index: 1 })).toMatchObject({ result: { database: 'SQLite' } })
  })

  it('passes a dump command as one argument, to the container that mounts the claim', async () => {
    const root = await fresh('volume.backup')
    const command = `echo "$(id)" 'x'`
    const seen: string[] = []
    const restic: Options['restic'] = async ({ from }) => void seen.push(...from.kubectl)
    await run(root, 'volume.backup', { params: { source: { command, container: null } }, restic })
    expect([seen.slice(0, 5), seen.at(-1)]).toEqual([
      ['exec', '--namespace=shop', '--container=db', 'db-0', '--'],
      command,
    ])
  })
})

it('a failed volume.restore leaves no folder that a claim could be bound to', async () => {
  const root = await fresh('volume.restore')
  expect(await run(root, 'volume.restore', { restic: failing })).toMatchObject({ type: 'FAILED' })
  expect(readdirSync(root + STORAGE)).toEqual(['pvc-1_shop_data'])
})

describe('an interrupted volume.restore', () => {
  const interruptedBy =
    (root: string, code: 'volume.failed' | 'step.space'): Options['restic'] =>
    async ({ folder }) => {
      mkdirSync(`${root}${folder?.path ?? ''}/volume`)
      writeFileSync(`${root}${folder?.path ?? ''}/volume/begun`, '')
      throw new DroverError(code, 'interrupted')
    }
  const interrupted = async (code: 'volume.failed' | 'step.space' = 'volume.failed') => {
    const root = await fresh('volume.restore')
    expect(await run(root, 'volume.restore', { restic: interruptedBy(root, code) })).toMatchObject({ code })
    return root
  }

  it.each([
    ['is continued for the same backup', {}, ['begun', 'rows']],
    ['is removed for another backup', { snapshot: 'd'.repeat(64) }, ['rows']],
  ])('%s, also by another plan', async (_, params, files) => {
    const root = await interrupted()
    await run(root, 'volume.restore', { params: { ...params, volume: 'pvc-3' }, index: 1 })
    expect(readdirSync(`${root}${STORAGE}/pvc-3_shop_data`)).toEqual(files)
    expect(readdirSync(root + STORAGE)).toEqual(['pvc-1_shop_data', 'pvc-3_shop_data'])
  })

  it("doesn't keep a disk full", async () => {
    expect(readdirSync((await interrupted('step.space')) + STORAGE)).toEqual(['pvc-1_shop_data'])
  })

  it('is removed after three days', async () => {
    const root = await interrupted()
    const countAfter = async (days: number) => {
      await removeAbandonedStaging(fakeHostAt(root), Date.now() + days * DAY_MS)
      return readdirSync(root + STORAGE).length
    }
    expect([await countAfter(2), await countAfter(4)]).toEqual([2, 1])
    expect(readdirSync(`${root}/var/lib/drover/restores`)).toEqual([])
  })
})

it('volume.restore without a backup creates an empty folder, and needs no restic and no repository', async () => {
  const root = await fresh('volume.restore')
  const { restic: _restic, snapshot: _snapshot, ...rest } = STEPS['volume.restore'].example
  const params = { ...rest, empty: true }
  const order = { ...orderForCase('volume.restore'), params }
  const host = withHostOverrides(fakeHostAt(root), { restic: { run: failing } })
  expect(await executeStepOnFakeHost({ root, host, order })).toMatchObject({ type: 'DONE' })
  const folder = `${root}${STORAGE}/pvc-2_shop_data`
  expect([readdirSync(folder), statSync(folder).mode & 0o777]).toEqual([[], 0o777])
  expect(STEPS['volume.restore'].secrets(params)).toEqual([])
  expect(STEPS['volume.restore'].describe(params).code).toBe('step.volume.create')
})

it('volume.restore leaves the SELinux labels to the host, which may refuse their removal', async () => {
  const root = await fresh('volume.restore')
  const seen: string[] = []
  await run(root, 'volume.restore', { restic: async ({ args }) => void seen.push(...args) })
  expect(seen).toContain('--exclude-xattr=security.selinux')
})

describe('volume.bind', () => {
  it("retains the old volume, and restarts the claim's pods", async () => {
    const root = await fresh('volume.bind')
    await run(root, 'volume.bind')
    const policyOf = (name: keyof typeof PATHS) => objectAt(root, name).spec.persistentVolumeReclaimPolicy
    expect([policyOf('oldVolume'), policyOf('newVolume')]).toEqual(['Retain', 'Delete'])
    expect([objectAt(root, 'claim').spec.volumeName, objectAt(root, 'pod')]).toEqual(['pvc-2', undefined])
    expect(existsSync(root + VOLUME_FOLDER)).toBe(true)
  })

  it('leaves a claim alone that has taken the new name meanwhile', async () => {
    const root = await fresh('volume.bind')
    const before = readHostState(root).objects
    expect(await run(root, 'volume.bind', { params: { replaces: false } })).toMatchObject({
      code: 'volume.workload',
    })
    expect(readHostState(root).objects).toEqual(before)
  })
})

it('volume.load refuses to load a dump again that was partly loaded', async () => {
  const root = await fresh('volume.load')
  await run(root, 'volume.load', { restic: failing })
  const again = await run(root, 'volume.load', { index: 1 })
  expect(again).toHaveProperty(
    'message',
    expect.stringContaining('drover volume restore home shop/data --partial data-partial-pvc-2'),
  )
})

describe('workload.stop', () => {
  it('records the replicas, which workload.start restores', async () => {
    const root = await fresh('workload.stop')
    await run(root, 'workload.stop')
    expect(objectAt(root, 'workload').spec.replicas).toBe(0)
    await run(root, 'workload.start')
    const { metadata, spec } = objectAt(root, 'workload')
    expect([metadata.labels, spec.replicas]).toEqual([{}, 2])
  })

  it.each([
    ['pod', { metadata: { ownerReferences: [] } }, 'belongs to no Deployment'],
    [
      'workload',
      { spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } } },
      'deletes its claims',
    ],
  ] as const)("refuses a %s that wouldn't come back", async (name, body, reason) => {
    const root = await fresh('workload.stop')
    await fakeHostAt(root).kube.change({ method: 'PATCH', path: PATHS[name], body })
    expect(await run(root, 'workload.stop')).toHaveProperty('message', expect.stringContaining(reason))
    expect(objectAt(root, 'workload').spec.replicas).toBe(2)
  })
})

describe('the steps of a move', () => {
  const STOP = { params: { volume: 'pvc-2', from: 'pvc-1' } }
  const BIND = { params: { moves: true } }
  const setObjects = (root: string, more: object) =>
    updateHostState(root, ({ objects }) => void Object.assign(objects, more))
  const workloadAt = (generation: number) => ({
    [PATHS.workload]: {
      metadata: { namespace: 'shop', name: 'db', generation },
      spec: { replicas: 0, template: { spec: READY_POD.spec } },
      status: { observedGeneration: generation },
    },
  })
  const stopped = async () => {
    const root = await fresh('volume.bind')
    setObjects(root, { ...workloadAt(2), [PATHS.pod]: undefined })
    await run(root, 'workload.stop', STOP)
    return root
  }

  it('switch the claim if nothing has used it since the stop, and then refuse to stop it again', async () => {
    const root = await stopped()
    await run(root, 'volume.bind', BIND)
    expect(objectAt(root, 'claim').spec.volumeName).toBe('pvc-2')
    expect(await run(root, 'workload.stop', { ...STOP, index: 1 })).toMatchObject({ code: 'volume.workload' })
  })

  it('leave the claim if its workload was scaled up and down again, even after another stop', async () => {
    const root = await stopped()
    setObjects(root, workloadAt(4))
    await run(root, 'workload.stop', { ...STOP, index: 1 })
    expect(await run(root, 'volume.bind', BIND)).toMatchObject({ code: 'volume.outdated' })
    expect([objectAt(root, 'claim').spec.volumeName, objectAt(root, 'newVolume')]).toEqual([
      'pvc-1',
      undefined,
    ])
  })

  it('leave the claim if another pod has used it, also in a retry after that pod is gone', async () => {
    const root = await stopped()
    setObjects(root, { [PATHS.pod]: READY_POD })
    await run(root, 'volume.bind', BIND)
    setObjects(root, { [PATHS.pod]: undefined })
    expect(await run(root, 'volume.bind', { ...BIND, index: 1 })).toMatchObject({ code: 'volume.outdated' })
  })
})
