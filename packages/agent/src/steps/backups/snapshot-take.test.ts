import {
  appendFileSync,
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import {
  ClusterNameSchema,
  DroverError,
  SnapshotSchema,
  type StepParams,
  type TypedOrder,
} from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import type { HostWriter } from '../../host/host.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const SNAPSHOTS = '/var/lib/drover/snapshots'
const STATE_DB = '/var/lib/rancher/k3s/server/db/state.db'
const order = (change: Partial<StepParams<'snapshot.take'>> = {}, place = 0): TypedOrder =>
  ({
    ...orderForCase('snapshot.take', place),
    params: { ...STEP_TEST_PARAMS['snapshot.take'], ...change },
  }) as TypedOrder
const withApi = (root: string, body: (url: string) => string | null): HostWriter =>
  fakeHostAt(root, ({ url }) => {
    const text = body(url)
    return text === null ? null : { status: 200, body: text }
  })

describe('snapshot.take', () => {
  it('stores a complete root-only snapshot with its metadata', async () => {
    const root = await fresh('snapshot.take')
    const host = withApi(root, (url) => (url.endsWith('/version') ? '{"gitVersion":"v1.36.1+k3s1"}' : 'ok'))
    const end = await executeStepOnFakeHost({ root, order: order(), host })
    const meta = SnapshotSchema.parse(JSON.parse(readFileSync(`${root}${SNAPSHOTS}/first/meta.json`, 'utf8')))
    expect(end).toMatchObject({ type: 'DONE', result: meta })
    expect(meta).toMatchObject({
      name: 'first',
      cluster: 'home',
      incarnation: 1,
      grade: 'consistent',
      objects: 2,
      version: 'v1.36.1+k3s1',
    })
    expect(meta.bytes).toBe(statSync(`${root}${SNAPSHOTS}/first/state.db`).size)
    expect([SNAPSHOTS, `${SNAPSHOTS}/first`].map((path) => statSync(`${root}${path}`).mode & 0o777)).toEqual([
      0o700, 0o700,
    ])
    expect(readdirSync(`${root}${SNAPSHOTS}/first`)).toEqual(['meta.json', 'state.db'])
  })

  it('a snapshot taken while the API server is down is marked degraded, with the installed version', async () => {
    const root = await fresh('snapshot.take')
    expect(
      await executeStepOnFakeHost({ root, order: order(), host: withApi(root, () => null) }),
    ).toMatchObject({
      type: 'DONE',
      result: { grade: 'degraded', version: 'v1.36.2+k3s1' },
    })
  })

  it('taking a snapshot removes incomplete snapshot directories', async () => {
    const root = await fresh('snapshot.take')
    mkdirSync(`${root}${SNAPSHOTS}/torn`, { recursive: true })
    writeFileSync(`${root}${SNAPSHOTS}/torn/state.db`, 'half')
    mkdirSync(`${root}${SNAPSHOTS}/first`)
    writeFileSync(`${root}${SNAPSHOTS}/first/state.db`, 'half')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(readdirSync(`${root}${SNAPSHOTS}`)).toEqual(['first'])
  })

  it("the snapshot.take step fails before writing anything when there isn't enough disk space", async () => {
    const root = await fresh('snapshot.take')
    const end = await executeStepOnFakeHost({
      root,
      order: order(),
      host: withHostOverrides(fakeHostAt(root), { files: { freeBytes: async () => 3_145_728 } }),
    })
    expect(end).toMatchObject({ type: 'FAILED', code: 'step.space', undone: 'nothing-to-undo' })
    expect('message' in end && end.message).toContain(
      '/var/lib/drover/snapshots has 3 MB free and needs 65 MB',
    )
    expect(existsSync(`${root}${SNAPSHOTS}`)).toBe(false)
  })

  it('removes the partial snapshot and keeps the others when the disk fills up', async () => {
    const root = await fresh('snapshot.take')
    expect(await executeStepOnFakeHost({ root, order: order({ name: 'before' }, 1) })).toMatchObject({
      type: 'DONE',
    })
    const copy: HostWriter['sqlite']['copy'] = async ({ to }) => {
      writeFileSync(`${root}${to}`, 'the first half')
      throw new DroverError('step.space', 'the disk is full')
    }
    const host = withHostOverrides(fakeHostAt(root), { sqlite: { copy } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'step.space',
      undone: 'undone',
    })
    expect(readdirSync(`${root}${SNAPSHOTS}`)).toEqual(['before'])
  })

  it('discards a snapshot whose file changes before it is verified', async () => {
    const root = await fresh('snapshot.take')
    const host = interceptMutations(fakeHostAt(root), async (name, what, go) => {
      const result = await go()
      if (name === 'files.write' && what.endsWith('meta.json'))
        appendFileSync(`${root}${SNAPSHOTS}/first/state.db`, 'x')
      return result
    })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.damaged',
      undone: 'undone',
    })
    expect(existsSync(`${root}${SNAPSHOTS}`)).toBe(false)
  })

  it.each<[string, Partial<StepParams<'snapshot.take'>>, string]>([
    ['another cluster', { cluster: ClusterNameSchema.parse('other') }, 'order.claim'],
    ['another incarnation', { incarnation: 2 }, 'order.claim'],
  ])('the snapshot.take step fails when the request is for %s', async (_, change, code) => {
    const root = await fresh('snapshot.take')
    expect(await executeStepOnFakeHost({ root, order: order(change) })).toMatchObject({
      type: 'FAILED',
      code,
      undone: 'nothing-to-undo',
    })
  })

  it('the snapshot.take step fails when the host has no datastore', async () => {
    const root = await fresh('snapshot.take')
    rmSync(`${root}${STATE_DB}`)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.none',
      message: 'this server has no datastore in /var/lib/rancher/k3s/server/db',
    })
  })

  it('keeps no snapshot of a corrupt datastore', async () => {
    const root = await fresh('snapshot.take')
    const bytes = readFileSync(`${root}${STATE_DB}`)
    bytes.fill(0xff, 4096, 4200)
    writeFileSync(`${root}${STATE_DB}`, bytes)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.damaged',
      undone: 'undone',
    })
    expect(existsSync(`${root}${SNAPSHOTS}`)).toBe(false)
  })

  it('does not overwrite a snapshot of the same name that was taken with another token', async () => {
    const root = await fresh('snapshot.take')
    await executeStepOnFakeHost({ root, order: order() })
    chmodSync(`${root}/etc/rancher/k3s/drover-server-token`, 0o600)
    writeFileSync(`${root}/etc/rancher/k3s/drover-server-token`, 'another token\n')
    const before = readFileSync(`${root}${SNAPSHOTS}/first/meta.json`, 'utf8')
    expect(await executeStepOnFakeHost({ root, order: order({}, 1) })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.exists',
    })
    expect(readFileSync(`${root}${SNAPSHOTS}/first/meta.json`, 'utf8')).toBe(before)
  })

  it('taking a snapshot leaves the SQLite datastore unchanged', async () => {
    const root = await fresh('snapshot.take')
    const before = readFileSync(`${root}${STATE_DB}`)
    await executeStepOnFakeHost({ root, order: order() })
    expect(readFileSync(`${root}${STATE_DB}`).equals(before)).toBe(true)
    const copy = new DatabaseSync(`${root}${SNAPSHOTS}/first/state.db`, { readOnly: true })
    expect(copy.prepare('SELECT count(*) AS rows FROM kine').get()).toEqual({ rows: 6 })
    copy.close()
  })
})
