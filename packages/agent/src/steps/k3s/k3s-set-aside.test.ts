import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type StepParams, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog, powerCycle } from '@drover/test/kit/fake-host/fake-host.ts'
import { describe, expect, it } from 'vitest'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const P = STEP_TEST_PARAMS['k3s.set-aside']
const SERVER = '/var/lib/rancher/k3s/server'
const CLAIM = '/var/lib/drover/claim.json'
const MARK = '/var/lib/drover/k3s-was-active'
const order = (change: Partial<StepParams<'k3s.set-aside'>> = {}): TypedOrder =>
  ({ ...orderForCase('k3s.set-aside'), params: { ...P, ...change } }) as TypedOrder

const unitStatus = async (root: string): Promise<string> => {
  const { active, enabled } = await fakeHostAt(root).units.state('k3s')
  return `${active} ${String(enabled)}`
}

const BOOTSTRAP_FILES = ['tls/etcd/peer-ca.key', 'tls/dynamic-cert.json', 'cred/encryption-config.json']

/** A server whose CAs and keys may be newer than the snapshot's. */
const withBootstrapFiles = async (): Promise<string> => {
  const root = await fresh('k3s.set-aside')
  for (const folder of ['tls/etcd', 'cred']) mkdirSync(`${root}${SERVER}/${folder}`, { recursive: true })
  for (const file of BOOTSTRAP_FILES) writeFileSync(`${root}${SERVER}/${file}`, file)
  return root
}

describe('k3s.set-aside', () => {
  it('k3s.set-aside disables k3s, keeps its data for rollback, and records the new restore generation', async () => {
    const root = await fresh('k3s.set-aside')
    expect(existsSync(`${root}${SERVER}/db/etcd/member`)).toBe(true)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { aside: `${SERVER}/db.before-2` },
    })
    expect([
      existsSync(`${root}${SERVER}/db`),
      existsSync(`${root}${SERVER}/db.before-2/etcd/member`),
      existsSync(`${root}${MARK}`),
    ]).toEqual([false, true, false])
    expect(JSON.parse(readFileSync(`${root}${CLAIM}`, 'utf8'))).toEqual({
      cluster: 'home',
      incarnation: 2,
      seed: P.seed,
    })
    expect(await unitStatus(root)).toBe('inactive false')
  })

  it.each<[string, (root: string) => void, Partial<StepParams<'k3s.set-aside'>>, string]>([
    ['the host is the seed', () => undefined, { seed: orderForCase('k3s.set-aside').audience }, 'k3s.seed'],
    [
      'the host is of a later incarnation',
      (root) =>
        writeFileSync(`${root}${CLAIM}`, readFileSync(`${root}${CLAIM}`, 'utf8').replace(':1,', ':3,')),
      {},
      'order.claim',
    ],
    [
      'the host is of another cluster',
      (root) =>
        writeFileSync(`${root}${CLAIM}`, readFileSync(`${root}${CLAIM}`, 'utf8').replace('home', 'other')),
      {},
      'order.claim',
    ],
    [
      'nobody knows what the host has promised',
      (root) => writeFileSync(`${root}${CLAIM}`, '{'),
      {},
      'order.claim',
    ],
  ])('the k3s.set-aside step fails and changes nothing when %s', async (...[, damage, change, code]) => {
    const root = await fresh('k3s.set-aside')
    damage(root)
    const ledger = readK3sEventLog(root)
    expect(await executeStepOnFakeHost({ root, order: order(change) })).toMatchObject({
      type: 'FAILED',
      code,
      undone: 'nothing-to-undo',
    })
    expect([readK3sEventLog(root), await unitStatus(root)]).toEqual([ledger, 'active true'])
  })

  it('k3s.set-aside moves the CAs and keys away with the data, as they may be newer than the snapshot', async () => {
    const root = await withBootstrapFiles()
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(BOOTSTRAP_FILES.filter((file) => existsSync(`${root}${SERVER}/${file}`))).toEqual([])
    expect(
      BOOTSTRAP_FILES.map((file) => readFileSync(`${root}${SERVER}/db.before-2/bootstrap/${file}`, 'utf8')),
    ).toEqual(BOOTSTRAP_FILES)
  })

  it("restores the server's data and restarts it when the step fails", async () => {
    const root = await withBootstrapFiles()
    const host = interceptMutations(fakeHostAt(root), async (name, what, go) => {
      if (name === 'files.write' && what.includes('claim') && !existsSync(`${root}${SERVER}/db`))
        throw new Error('no space left on device')
      return go()
    })
    expect(await executeStepOnFakeHost({ root, order: order(), host })).toMatchObject({
      type: 'FAILED',
      undone: 'undone',
    })
    expect([
      existsSync(`${root}${SERVER}/db/etcd/member`),
      existsSync(`${root}${SERVER}/db.before-2`),
      existsSync(`${root}${MARK}`),
    ]).toEqual([true, false, true])
    expect(BOOTSTRAP_FILES.map((file) => readFileSync(`${root}${SERVER}/${file}`, 'utf8'))).toEqual(
      BOOTSTRAP_FILES,
    )
    expect(JSON.parse(readFileSync(`${root}${CLAIM}`, 'utf8'))).toMatchObject({ incarnation: 1 })
    expect(await unitStatus(root)).toBe('active true')
  })

  it('after a power cut in the k3s.set-aside step, k3s stays stopped and the step resumes', async () => {
    const root = await fresh('k3s.set-aside')
    const host = interceptMutations(fakeHostAt(root), async (name, what, go) => {
      const result = await go()
      if (name === 'files.rename' && what.includes('/db')) throw new Error('the power is cut')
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
    const starts = readK3sEventLog(root).filter((line) => line === 'start server').length
    powerCycle(root)
    expect(readK3sEventLog(root).filter((line) => line === 'start server')).toHaveLength(starts)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(existsSync(`${root}${SERVER}/db.before-2/etcd/member`)).toBe(true)
  })
})
