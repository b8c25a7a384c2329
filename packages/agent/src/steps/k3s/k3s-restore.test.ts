import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { ClusterNameSchema, HostIdSchema, type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog, powerCycle } from '@drover/test/kit/fake-host/fake-host.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { interceptMutations } from '../../host/intercept-mutations.ts'
import { uncoverFolders } from '../restore/hide-folders.ts'

const fresh = createPreparedHostFactory()
const P = STEP_TEST_PARAMS['k3s.restore']
const OLDER = '/var/lib/drover/snapshots/older'
const SERVER = '/var/lib/rancher/k3s/server'
const order = (change: Partial<StepParams<'k3s.restore'>> = {}): TypedOrder =>
  ({ ...orderForCase('k3s.restore'), params: { ...P, ...change } }) as TypedOrder

const edit = (root: string, path: string, change: (text: string) => string): void =>
  writeFileSync(`${root}${path}`, change(readFileSync(`${root}${path}`, 'utf8')))
const enabled = async (root: string): Promise<string> => {
  const { active, enabled: isEnabled } = await fakeHostAt(root).units.state('k3s')
  return `${active} ${String(isEnabled)}`
}

describe('k3s.restore', () => {
  it('a restore replaces the datastore, keeps the old data, and records the new restore generation', async () => {
    const root = await fresh('k3s.restore')
    const before = readFileSync(`${root}${SERVER}/db/state.db`)
    const end = await executeStepOnFakeHost({ root, order: order() })
    expect(end).toMatchObject({ type: 'DONE', result: { objects: 2, aside: `${SERVER}/db.before-2` } })
    expect(readFileSync(`${root}${SERVER}/db/state.db`, 'utf8')).toBe('an older snapshot')
    expect(readFileSync(`${root}${SERVER}/db.before-2/state.db`).equals(before)).toBe(true)
    expect(JSON.parse(readFileSync(`${root}/var/lib/drover/claim.json`, 'utf8'))).toEqual({
      cluster: 'home',
      incarnation: 2,
      seed: P.seed,
    })
    expect(await enabled(root)).toBe('inactive false')
  })

  it("a restore hides a moved claim's earlier folder behind a file, until it is uncovered", async () => {
    const root = await fresh('k3s.restore')
    const storage = '/var/lib/rancher/k3s/storage'
    const names = ['pvc-1_shop_data', 'pvc-2_shop_data', 'pvc-3_shop_data-2']
    for (const name of names) {
      mkdirSync(`${root}${storage}/${name}`, { recursive: true })
      writeFileSync(`${root}${storage}/${name}/rows`, name)
    }
    const hides = { storage: [storage, '/missing'], current: ['pvc-2_shop_data'] }
    expect(await executeStepOnFakeHost({ root, order: order({ hides }) })).toMatchObject({ type: 'DONE' })
    expect(names.map((name) => statSync(`${root}${storage}/${name}`).isFile())).toEqual([true, false, false])
    await uncoverFolders(fakeHostAt(root), hides.storage)
    expect(readdirSync(`${root}${storage}`)).toEqual(names)
    expect(readFileSync(`${root}${storage}/pvc-1_shop_data/rows`, 'utf8')).toBe('pvc-1_shop_data')
  })

  it('the restored datastore binds no revoked kubeconfig, and the snapshot stays as it is', async () => {
    const root = await fresh('k3s.restore')
    const subjects = (...users: readonly string[]): string =>
      users.map((user) => `rbac.authorization.k8s.io\u001A${String.fromCodePoint(user.length)}${user}`).join()
    const saved = subjects('drover:anna:kc-1', 'drover:anna:kc-12')
    const sha256 = createHash('sha256').update(saved).digest('hex')
    edit(root, `${OLDER}/state.db`, () => saved)
    edit(root, `${OLDER}/meta.json`, (text) =>
      JSON.stringify({ ...(JSON.parse(text) as object), sha256, bytes: saved.length }),
    )
    const end = await executeStepOnFakeHost({
      root,
      order: order({ sha256, revokedUsers: ['drover:anna:kc-1'] }),
    })
    expect(end).toMatchObject({ type: 'DONE' })
    expect(readFileSync(`${root}${SERVER}/db/state.db`, 'utf8')).toBe(
      subjects('denied:anna:kc-1', 'drover:anna:kc-12'),
    )
    expect(readFileSync(`${root}${OLDER}/state.db`, 'utf8')).toBe(saved)
  })

  it("a restore moves k3s's CA files away, so that the snapshot's are used, and keeps the user's files", async () => {
    const root = await fresh('k3s.restore')
    mkdirSync(`${root}${SERVER}/tls`, { recursive: true })
    writeFileSync(`${root}${SERVER}/tls/server-ca.crt`, 'the CA')
    writeFileSync(`${root}${SERVER}/tls/root-ca.key`, 'the only copy')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(readdirSync(`${root}${SERVER}/tls`)).toEqual(['root-ca.key'])
    expect(readFileSync(`${root}${SERVER}/db.before-2/bootstrap/tls/server-ca.crt`, 'utf8')).toBe('the CA')
  })

  it.each<[string, (root: string) => void, Partial<StepParams<'k3s.restore'>>, string]>([
    ["it doesn't exist", () => undefined, { snapshot: 'newer' }, 'snapshot.unknown'],
    [
      'it was never whole',
      (root) => edit(root, `${OLDER}/meta.json`, (text) => text.slice(0, -20)),
      {},
      'snapshot.unknown',
    ],
    [
      'it is truncated',
      (root) => edit(root, `${OLDER}/state.db`, (text) => text.slice(0, 8)),
      {},
      'snapshot.damaged',
    ],
    [
      'a bit of it is flipped',
      (root) => edit(root, `${OLDER}/state.db`, (text) => text.replace('older', 'oldes')),
      {},
      'snapshot.damaged',
    ],
    ['another one has its name', () => undefined, { sha256: 'b'.repeat(64) }, 'snapshot.damaged'],
    [
      'it is of another cluster',
      (root) => edit(root, `${OLDER}/meta.json`, (text) => text.replace('"home"', '"other"')),
      {},
      'snapshot.cluster',
    ],
    [
      'another token opens it',
      (root) => edit(root, '/etc/rancher/k3s/drover-server-token', () => 'another\n'),
      {},
      'snapshot.token',
    ],
    [
      'a newer k3s took it',
      (root) => edit(root, `${OLDER}/meta.json`, (text) => text.replace('v1.36.2', 'v1.37.0')),
      {},
      'snapshot.version',
    ],
    [
      'the host is of another cluster',
      () => undefined,
      { cluster: ClusterNameSchema.parse('other') },
      'order.claim',
    ],
    [
      'the host is of a later incarnation',
      (root) => edit(root, '/var/lib/drover/claim.json', (text) => text.replace(':1,', ':3,')),
      {},
      'order.claim',
    ],
    [
      'another host is the seed',
      () => undefined,
      { seed: HostIdSchema.parse('h-bbbbbbbbbbbbbbbb') },
      'k3s.seed',
    ],
  ])(
    'the k3s.restore step refuses the snapshot and changes nothing when %s',
    async (...[, damage, change, code]) => {
      const root = await fresh('k3s.restore')
      damage(root)
      const ledger = readK3sEventLog(root)
      expect(await executeStepOnFakeHost({ root, order: order(change) })).toMatchObject({
        type: 'FAILED',
        code,
        undone: 'nothing-to-undo',
      })
      expect(readK3sEventLog(root)).toEqual(ledger)
      expect(await enabled(root)).toBe('active true')
    },
  )

  it("the k3s.restore step fails without stopping k3s when there isn't enough free space", async () => {
    const root = await fresh('k3s.restore')
    expect(
      await executeStepOnFakeHost({
        root,
        order: order(),
        host: withHostOverrides(fakeHostAt(root), { files: { freeBytes: async () => 1_000_000 } }),
      }),
    ).toMatchObject({ type: 'FAILED', code: 'step.space' })
    expect(await enabled(root)).toBe('active true')
  })

  it('does not stop k3s when the disk fills up while the snapshot is being copied', async () => {
    const root = await fresh('k3s.restore')
    const host = interceptMutations(fakeHostAt(root), async (name, _what, go) => {
      if (name === 'files.copy') throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
      return go()
    })
    const ledger = readK3sEventLog(root)
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      undone: 'undone',
    })
    expect(readK3sEventLog(root)).toEqual(ledger)
    expect(existsSync(`${root}${SERVER}/db.restoring-2`)).toBe(false)
  })

  it("does not stop k3s when the staged copy does not match the snapshot's hash", async () => {
    const root = await fresh('k3s.restore')
    const host = interceptMutations(fakeHostAt(root), async (name, _what, go) => {
      const result = await go()
      if (name === 'files.copy')
        edit(root, `${SERVER}/db.restoring-2/state.db`, (text) => text.replace('older', 'oldes'))
      return result
    })
    const ledger = readK3sEventLog(root)
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      code: 'snapshot.damaged',
      undone: 'undone',
    })
    expect([readK3sEventLog(root), existsSync(`${root}${SERVER}/db.restoring-2`)]).toEqual([ledger, false])
  })

  it('keeps k3s from starting on a missing or partial datastore after a power cut', async () => {
    const root = await fresh('k3s.restore')
    const host = interceptMutations(fakeHostAt(root), async (name, what, go) => {
      const result = await go()
      if (name === 'files.rename' && what.endsWith('/db')) throw new Error('the power is cut')
      return result
    })
    const cut = executeStepOnFakeHost({
      root,
      order: order(),
      host,
      hook: (when, { type }) => {
        if (when === 'before' && type === 'UNDOING') throw new Error('the power is cut')
      },
    })
    await expect(cut).rejects.toThrow('the power is cut')
    powerCycle(root)
    expect(readK3sEventLog(root).filter((line) => line === 'initialise')).toHaveLength(1)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(readK3sEventLog(root).filter((line) => line === 'initialise')).toHaveLength(1)
  })
})
