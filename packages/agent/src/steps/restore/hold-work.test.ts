import { createHash } from 'node:crypto'
import { readFileSync, utimesSync, writeFileSync } from 'node:fs'
import type { Datastore, TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { field, storedValue, type Write, writeDatastore } from '@drover/test/kit/builders/datastore-file.ts'
import { afterEach, expect, it, vi } from 'vitest'
import { storedFieldOf, storedFieldsOf, textOf } from '../../core/snapshots/stored-objects.ts'
import { DATASTORE_PATHS, ETCD_DATABASE } from '../../host/read/datastore.ts'
import { snapshotFile } from '../../host/read/snapshots.ts'
import { readStoredObjects } from '../../host/read/stored-objects.ts'
import { holdRestoredWork, holdWorkBeforeFirstStart, readHeldWork } from './hold-work.ts'
import { recordSnapshotWorkloads } from './record-workloads.ts'

const fresh = createPreparedHostFactory()
afterEach(() => void vi.restoreAllMocks())

const FILES = { sqlite: DATASTORE_PATHS.sqlite, etcd: ETCD_DATABASE }
const SECONDS = 1_800_000_000
const TRACKED = field(14, 'batch.kubernetes.io/job-tracking')
const HELM = field(11, field(1, 'helmcharts.helm.cattle.io/chart'))
const ownedBy = (kind: string): Buffer => field(13, field(1, kind))
const condition = (type: string, status: string): Buffer => field(1, field(1, type), field(2, status))

type Parts = Partial<Record<'metadata' | 'spec' | 'status', readonly Buffer[]>>

/** The key and the value of an object at a path such as `jobs/shop/pay`. */
const object = (path: string, { metadata = [], spec = [], status = [] }: Parts): [string, Buffer] => {
  const [, namespace = '', name = ''] = path.split('/')
  const identity = [field(1, name), field(3, namespace), field(8, field(1, SECONDS))]
  return [
    `/registry/${path}`,
    storedValue(field(1, ...identity, ...metadata), field(2, ...spec), field(3, ...status)),
  ]
}
const job = (name: string, parts: Parts = {}) =>
  object(`jobs/shop/${name}`, { spec: [field(10, 0)], ...parts })
const pod = (name: string, policy: string, phase: string, ...metadata: readonly Buffer[]) =>
  object(`pods/${name}`, { metadata, spec: [field(3, policy)], status: [field(1, phase)] })
const numbered = (objects: readonly (readonly [string, Buffer?])[]): readonly Write[] =>
  objects.map(([key, value], at) => (value === undefined ? [key, at + 1] : [key, at + 1, value]))

const HELD = [
  job('pay', { status: [condition('Failed', 'False')] }),
  pod('shop/pay-1', 'Never', 'Running', ownedBy('Job'), TRACKED, field(14, 'other')),
  pod('kube-system/backup-1', 'OnFailure', 'Pending', ownedBy('Job')),
  pod('shop/step', 'Never', 'Pending', ownedBy('Workflow')),
  object('cronjobs/shop/nightly', {
    spec: [field(4, 0)],
    status: [field(1, 'pay'), field(4, field(1, SECONDS + 60))],
  }),
]
const LEFT = [
  job('complete', { status: [condition('Complete', 'True')] }),
  job('failed', { status: [condition('Failed', 'True')] }),
  job('suspended', { spec: [field(10, 1)] }),
  job('going', { metadata: [field(9, field(1, SECONDS))] }),
  job('helm-install', { metadata: [HELM] }),
  pod('shop/helm-install-1', 'OnFailure', 'Running', ownedBy('Job'), HELM),
  pod('shop/load', 'Never', 'Running', field(11, field(1, 'drover.io/load'))),
  pod('shop/web', 'Always', 'Running'),
  pod('shop/done', 'Never', 'Succeeded'),
  pod('shop/static', 'Never', 'Running', ownedBy('Node')),
  pod('longhorn-system/instance-manager-1', 'Never', 'Running', ownedBy('InstanceManager')),
]
const WRITES = numbered([...HELD, ...LEFT, job('deleted'), ['/registry/jobs/shop/deleted']])
const NAMED = [
  { kind: 'Job', namespace: 'shop', name: 'pay' },
  { kind: 'Pod', namespace: 'shop', name: 'step' },
  { kind: 'CronJob', namespace: 'shop', name: 'nightly' },
]

const restore = async (datastore: Datastore, writes = WRITES) => {
  const root = await fresh('k3s.restore')
  const host = fakeHostAt(root)
  const params = { ...STEP_TEST_PARAMS['k3s.restore'], datastore, snapshot: 'first' }
  for (const path of [snapshotFile({ name: 'first', datastore }), FILES[datastore]])
    writeDatastore(datastore, `${root}${path}`, writes)
  await recordSnapshotWorkloads(host, params)
  await holdRestoredWork(host, params)
  return { root, held: (await readHeldWork(host, params)).held }
}

const readValue = async (root: string, datastore: Datastore, path: string): Promise<Uint8Array> => {
  const key = `/registry/${path.replace('/registry/', '')}`
  const found = await readStoredObjects(fakeHostAt(root), { datastore, path: FILES[datastore] }, [key])
  return found.find((one) => one.key === key)?.value ?? expect.unreachable(key)
}
const readCreation = async (root: string, datastore: Datastore) =>
  storedFieldOf(await readValue(root, datastore, 'cronjobs/shop/nightly'), [1, 8, 1])?.value
const setClock = (seconds: number) => vi.spyOn(Date, 'now').mockReturnValue(seconds * 1000)

it.each(['etcd', 'sqlite'] as const)(
  'on %s, unfinished work is held, and nothing else',
  async (datastore) => {
    setClock(SECONDS + 600)
    const { root, held } = await restore(datastore)
    const textsAt = async (path: string, ...fields: readonly number[]) =>
      storedFieldsOf(await readValue(root, datastore, path), fields).map(textOf)
    expect(held).toEqual({ named: NAMED, more: 0 })
    expect(storedFieldOf(await readValue(root, datastore, 'jobs/shop/pay'), [2, 10])?.value).toBe(1)
    for (const name of ['shop/pay-1', 'kube-system/backup-1', 'shop/step'])
      expect(await textsAt(`pods/${name}`, 3, 1)).toEqual(['Failed'])
    expect(await textsAt('pods/shop/pay-1', 1, 14)).toEqual(['other'])
    expect(await readCreation(root, datastore)).toBe(SECONDS + 600)
    for (const id of [1, 4]) expect(await textsAt('cronjobs/shop/nightly', 3, id)).toEqual([])
    for (const [key, value] of LEFT) expect(Buffer.from(await readValue(root, datastore, key))).toEqual(value)
  },
)

it("a clock that is behind doesn't take a CronJob back before its last run", async () => {
  setClock(1)
  expect(await readCreation((await restore('etcd')).root, 'etcd')).toBe(SECONDS + 60)
})

it('the first start skips the runs that other servers have started meanwhile, and a later start none', async () => {
  setClock(SECONDS + 600)
  const { root } = await restore('etcd')
  setClock(SECONDS + 900)
  await holdWorkBeforeFirstStart(fakeHostAt(root))
  expect(await readCreation(root, 'etcd')).toBe(SECONDS + 900)
  utimesSync(`${root}${ETCD_DATABASE}`, 1, 1)
  setClock(SECONDS + 1200)
  await holdWorkBeforeFirstStart(fakeHostAt(root))
  expect(await readCreation(root, 'etcd')).toBe(SECONDS + 900)
})

it('encrypted Jobs count as unknown', async () => {
  const writes = numbered([['/registry/jobs/shop/pay', Buffer.from('k8s:enc:aescbc:v1:')]])
  expect((await restore('sqlite', writes)).held).toBeNull()
})

it("all Jobs are held, also those that don't fit into the result", async () => {
  const names = Array.from({ length: 1000 }, (_, at) => `job-${String(1000 + at)}`)
  const { root, held } = await restore('etcd', numbered(names.map((name) => job(name))))
  expect(held?.more).toBeGreaterThan(0)
  expect((held?.named.length ?? 0) + (held?.more ?? 0)).toBe(1000)
  expect(storedFieldOf(await readValue(root, 'etcd', 'jobs/shop/job-1999'), [2, 10])?.value).toBe(1)
})

it('k3s.restore holds and names the work, leaves the snapshot as it is, and k3s.start sets the schedules', async () => {
  const root = await fresh('k3s.restore')
  const folder = `${root}/var/lib/drover/snapshots/older`
  writeDatastore('sqlite', `${folder}/state.db`, WRITES)
  const saved = readFileSync(`${folder}/state.db`)
  const sha256 = createHash('sha256').update(saved).digest('hex')
  const meta = JSON.parse(readFileSync(`${folder}/meta.json`, 'utf8')) as object
  writeFileSync(`${folder}/meta.json`, JSON.stringify({ ...meta, sha256, bytes: saved.length }))
  const run = (kind: 'k3s.restore' | 'k3s.start', change: object) => {
    const order = { ...orderForCase(kind), params: { ...STEP_TEST_PARAMS[kind], ...change } } as TypedOrder
    return executeStepOnFakeHost({ root, order })
  }
  expect(await run('k3s.restore', { sha256, stopsPods: true })).toMatchObject({
    type: 'DONE',
    result: { held: { named: NAMED } },
  })
  expect(readFileSync(`${folder}/state.db`)).toEqual(saved)
  const later = Math.ceil(Date.now() / 1000) + SECONDS / 100
  setClock(later)
  expect(await run('k3s.start', { incarnation: 2 })).toMatchObject({ type: 'DONE' })
  expect(await readCreation(root, 'sqlite')).toBe(later)
})
