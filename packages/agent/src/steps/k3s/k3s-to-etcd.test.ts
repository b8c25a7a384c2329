import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { ClusterNameSchema, renderK3sConfig, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import {
  STEP_TEST_HOST_ID,
  fakeHostAt,
  orderForCase,
  STEP_TEST_PARAMS,
} from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog, powerCycle, setK3sStartFailure } from '@drover/test/kit/fake-host/fake-host.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { simSystemctl } from '@drover/test/kit/fake-host/sim-systemd.ts'
import { type HostOverrides, withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { createUnitActions } from '../../host/units.ts'
import { type HostMutationName, interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const P = STEP_TEST_PARAMS['k3s.to-etcd']
const SERVER = '/var/lib/rancher/k3s/server'
const DROP_IN = '/etc/rancher/k3s/config.yaml.d/50-drover.yaml'
const BACKUP_DIR = `${SERVER}/before-etcd-1`
const NO_RESTART_DROP_IN = '/run/systemd/system/k3s.service.d/90-drover-once.conf'
const order = (change: Partial<StepParams<'k3s.to-etcd'>> = {}): TypedOrder =>
  ({ ...orderForCase('k3s.to-etcd'), params: { ...P, ...change } }) as TypedOrder

const exists = (root: string, path: string): boolean => existsSync(`${root}${path}`)
const text = (root: string, path: string): string => readFileSync(`${root}${path}`, 'utf8')
const unitOf = async (root: string): Promise<string> => {
  const { active, enabled } = await fakeHostAt(root).units.state('k3s')
  return `${active} ${String(enabled)}`
}
const keysIn = (root: string, path: string): readonly unknown[] => {
  const database = new DatabaseSync(`${root}${path}`, { readOnly: true })
  const rows = database.prepare('SELECT name, deleted FROM kine ORDER BY id').all()
  database.close()
  return rows
}

/** Cuts the power after the first change that matches `at`, then reboots and resumes the order. */
const cutPowerAt = async (
  root: string,
  at: (name: HostMutationName, what: string) => boolean,
  meanwhile: () => void = () => undefined,
) => {
  let isCut = false
  const host = interceptMutations(fakeHostAt(root), async (name, what, go) => {
    if (isCut) throw new Error('the power is cut')
    const result = await go()
    isCut = at(name, what)
    if (isCut) throw new Error('the power is cut')
    return result
  })
  const hook = (when: string, { type }: { type: string }): void => {
    if (when === 'before' && type === 'UNDOING') throw new Error('the power is cut')
  }
  await expect(executeStepOnFakeHost({ root, order: order(), host, hook })).rejects.toThrow(
    'the power is cut',
  )
  powerCycle(root)
  const atBoot = await unitOf(root)
  meanwhile()
  return { atBoot, end: await executeStepOnFakeHost({ root, order: order() }) }
}

/** Asserts that the server runs on SQLite with no trace of the migration. */
const expectAsBefore = async (
  root: string,
  before: { readonly keys: readonly unknown[]; readonly dropIn: string },
): Promise<void> => {
  expect(keysIn(root, `${SERVER}/db/state.db`)).toEqual(before.keys)
  expect(text(root, DROP_IN)).toBe(before.dropIn)
  expect(await unitOf(root)).toBe('active true')
  expect(
    [
      `${SERVER}/db/etcd`,
      `${SERVER}/db/state.db.migrated`,
      BACKUP_DIR,
      `${BACKUP_DIR}.copying`,
      NO_RESTART_DROP_IN,
    ].filter((path) => exists(root, path)),
  ).toEqual([])
  expect(readHostState(root).ledger).not.toContain('empty etcd')
}
const captureState = (root: string) => ({
  keys: keysIn(root, `${SERVER}/db/state.db`),
  dropIn: text(root, DROP_IN),
})

describe('k3s.to-etcd', () => {
  it('migrates all objects, keeps a complete backup, and compares object counts', async () => {
    const root = await fresh('k3s.to-etcd')
    const { keys } = captureState(root)
    const end = await executeStepOnFakeHost({ root, order: order() })
    expect(end).toMatchObject({ type: 'DONE', result: { objects: 2, resources: 2, copy: BACKUP_DIR } })
    expect(exists(root, `${SERVER}/db/state.db`)).toBe(false)
    expect([
      keysIn(root, `${BACKUP_DIR}/db/state.db`),
      text(root, `${BACKUP_DIR}/tls/server-ca.crt`),
      statSync(`${root}${BACKUP_DIR}`).mode & 0o777,
    ]).toEqual([keys, 'ca', 0o700])
    expect(text(root, DROP_IN)).toBe(renderK3sConfig(P.config))
    expect(readK3sEventLog(root)).toEqual([
      'start server',
      'initialise',
      'stop',
      'start server',
      'move to etcd',
    ])
    expect([await unitOf(root), exists(root, NO_RESTART_DROP_IN)]).toEqual(['active true', false])
  })

  it.each<[string, (root: string) => void, Partial<StepParams<'k3s.to-etcd'>>, HostOverrides, string]>([
    [
      'the host is of another cluster',
      () => undefined,
      { cluster: ClusterNameSchema.parse('other') },
      {},
      'order.claim',
    ],
    [
      'another host is the seed',
      (root) =>
        writeFileSync(
          `${root}/var/lib/drover/claim.json`,
          text(root, '/var/lib/drover/claim.json').replace(STEP_TEST_HOST_ID, 'h-bbbbbbbbbbbbbbbb'),
        ),
      {},
      {},
      'k3s.seed',
    ],
    ['the settings begin no etcd', () => undefined, { config: { 'node-name': 'one' } }, {}, 'k3s.to-etcd'],
    [
      'there is not enough space',
      () => undefined,
      {},
      { files: { freeBytes: async () => 100_000_000 } },
      'step.space',
    ],
    [
      'a port of etcd is in use',
      (root) =>
        writeFileSync(
          `${root}/proc/net/tcp`,
          '  sl\n   0: 00000000:094C 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 1 1\n',
        ),
      {},
      {},
      'k3s.port',
    ],
    [
      'its datastore was never SQLite',
      (root) => {
        rmSync(`${root}${SERVER}/db/state.db`)
        mkdirSync(`${root}${SERVER}/db/etcd/member/wal`, { recursive: true })
      },
      {},
      {},
      'k3s.to-etcd',
    ],
    [
      'an etcd is there that Drover did not begin',
      (root) => void mkdirSync(`${root}${SERVER}/db/etcd/member/wal`, { recursive: true }),
      {},
      {},
      'k3s.to-etcd',
    ],
    ['there is no datastore', (root) => rmSync(`${root}${SERVER}/db/state.db`), {}, {}, 'k3s.to-etcd'],
  ])(
    'the migration to etcd is refused without stopping k3s when %s',
    async (...[, damage, change, calls, code]) => {
      const root = await fresh('k3s.to-etcd')
      damage(root)
      const ledger = readK3sEventLog(root)
      const host = withHostOverrides(fakeHostAt(root), calls)
      expect(await executeStepOnFakeHost({ root, order: order(change), host })).toMatchObject({
        type: 'FAILED',
        code,
        undone: 'nothing-to-undo',
      })
      expect([readK3sEventLog(root), await unitOf(root)]).toEqual([ledger, 'active true'])
    },
  )

  it.each([
    [
      'says why',
      'level=fatal msg="Failed to start etcd: listen tcp 10.0.0.11:2380: bind: cannot assign requested address"',
      'cannot assign requested address',
    ],
    ['is killed', 'Main process exited, code=killed', 'k3s stopped before it was up on etcd'],
    ['has begun no member', 'level=fatal msg="etcd exited"', 'etcd exited'],
  ])('rolls back to SQLite when k3s exits before it is up and %s', async (how, line, message) => {
    const root = await fresh('k3s.to-etcd')
    const before = captureState(root)
    const verbs = createUnitActions(async (verb, unit) => {
      simSystemctl(root, verb, unit)
      setK3sStartFailure(root, verb === 'start' && exists(root, `${SERVER}/db/etcd`) ? line : null)
      if (how === 'has begun no member')
        rmSync(`${root}${SERVER}/db/etcd/member`, { recursive: true, force: true })
    })
    const host = withHostOverrides(fakeHostAt(root), { units: verbs })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.to-etcd',
      message: expect.stringContaining(message) as string,
      undone: 'undone',
    })
    await expectAsBefore(root, before)
  })

  it('rolls back to SQLite when objects are missing, and reports the resource with both counts', async () => {
    const root = await fresh('k3s.to-etcd')
    const before = captureState(root)
    const reload = async (): Promise<void> =>
      updateHostState(root, ({ etcd }) => {
        if (etcd !== null) etcd.keys = etcd.keys.filter((key) => !key.includes('secrets'))
      })
    const host = withHostOverrides(fakeHostAt(root), { units: { reload } })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.objects',
      message: expect.stringContaining('secrets: 1 before, 0 now') as string,
      undone: 'undone',
    })
    await expectAsBefore(root, before)
  })

  it("the migration's object count check ignores objects that controllers delete afterwards", async () => {
    const root = await fresh('k3s.to-etcd')
    const host = fakeHostAt(root, ({ url, body = '{}' }) => {
      const request = JSON.parse(body) as { revision?: string }
      return url.endsWith('/range') && request.revision === '0'
        ? { status: 200, body: '{"header":{}}' }
        : undefined
    })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'DONE',
      result: { objects: 2 },
    })
  })

  it('after a power cut mid-migration, k3s stays stopped and the migration restarts from the backup', async () => {
    const root = await fresh('k3s.to-etcd')
    const { atBoot, end } = await cutPowerAt(root, (name) => name === 'units.start')
    expect([atBoot, end.type]).toEqual(['inactive false', 'DONE'])
    expect(readK3sEventLog(root).filter((line) => line === 'move to etcd' || line === 'empty etcd')).toEqual([
      'move to etcd',
    ])
  })

  it.each<[string, (name: HostMutationName, what: string) => boolean]>([
    [
      'before the rollback copy is complete',
      (name, what) => name === 'sqlite.copy' && what.includes('.copying'),
    ],
    [
      'once the rollback copy is complete',
      (name, what) => name === 'files.rename' && what.endsWith('.copying'),
    ],
    ['once the settings are written', (name, what) => name === 'files.write' && what === DROP_IN],
    ['before k3s is started', (name, what) => name === 'files.write' && what.endsWith('k3s-started.json')],
    ['once it is held down', (name) => name === 'units.reload'],
    ['once it is not enabled', (name) => name === 'units.disable'],
    ['once k3s is enabled again', (name) => name === 'units.enable'],
  ])('migrates exactly once after a power cut %s', async (_what, at) => {
    const root = await fresh('k3s.to-etcd')
    const { end } = await cutPowerAt(root, at)
    expect(end).toMatchObject({ type: 'DONE', result: { objects: 2 } })
    expect(
      readK3sEventLog(root).filter(
        (line) => line === 'move to etcd' || line === 'empty etcd' || line === 'initialise',
      ),
    ).toEqual(['initialise', 'move to etcd'])
  })

  it('takes a new backup if SQLite was changed while the migration was interrupted', async () => {
    const root = await fresh('k3s.to-etcd')
    const { end } = await cutPowerAt(
      root,
      (name, what) => name === 'files.rename' && what.endsWith('.copying'),
      () => {
        const database = new DatabaseSync(`${root}${SERVER}/db/state.db`)
        database.exec(
          "INSERT INTO kine (name, created, deleted, value) VALUES ('/registry/secrets/default/late', 1, 0, '1')",
        )
        database.close()
      },
    )
    expect(end).toMatchObject({ type: 'DONE', result: { objects: 3 } })
    expect(JSON.stringify(keysIn(root, `${BACKUP_DIR}/db/state.db`))).toContain(
      '/registry/secrets/default/late',
    )
  })
})

describe('steps that would migrate to etcd without a backup', () => {
  it.each(['k3s.config', 'k3s.start'] as const)(
    '%s refuses to enable etcd on a SQLite server',
    async (kind) => {
      const root = await fresh('k3s.to-etcd')
      const ledger = readK3sEventLog(root)
      if (kind === 'k3s.start') writeFileSync(`${root}${DROP_IN}`, renderK3sConfig(P.config))
      const params =
        kind === 'k3s.start'
          ? { ...STEP_TEST_PARAMS[kind], datastore: 'etcd' }
          : { ...STEP_TEST_PARAMS[kind], config: P.config }
      expect(
        await executeStepOnFakeHost({ root, order: { ...orderForCase(kind, 1), params } as TypedOrder }),
      ).toMatchObject({
        type: 'FAILED',
        code: 'k3s.uncopied',
      })
      expect(readK3sEventLog(root)).toEqual(ledger)
    },
  )
})
