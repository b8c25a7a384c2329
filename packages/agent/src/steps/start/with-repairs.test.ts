import { chmodSync, existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { DROVER_LAYOUT, K3S_LAYOUT, type StepKind, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { fakeK3sBinary, readK3sEventLog, setK3sStartFailure } from '@drover/test/kit/fake-host/fake-host.ts'
import { writeK3sTokenFiles } from '@drover/test/kit/fake-host/k3s-token-files.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { nodePasswordDriftRepair } from '../../drift-repair/node-password.ts'
import { createStatefulReaders, FACT_READERS } from '../../facts/readers/index.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'

const fresh = createPreparedHostFactory()
const running = (): Promise<string> => fresh('kubeconfig.read')
const UNIT = '/etc/systemd/system/k3s.service'
const DONE = { type: 'DONE' }

const orderOf = (kind: StepKind, params: object = {}): TypedOrder =>
  ({ ...orderForCase(kind, 7), params: { ...STEP_TEST_PARAMS[kind], ...params } }) as TypedOrder
const run = (root: string, kind: StepKind, params: object = {}) =>
  executeStepOnFakeHost({ root, order: orderOf(kind, params) })
const driftOf = (root: string) => FACT_READERS.drift(fakeHostAt(root))
const k3sOf = (root: string) => FACT_READERS.k3s(fakeHostAt(root))
const startsOf = (root: string): number =>
  readK3sEventLog(root).filter((line) => line === 'start server').length
const overwrite = (path: string): void => writeFileSync(path, 'by: hand\n')
const mask = (path: string): void => {
  rmSync(path)
  symlinkSync('/dev/null', path)
}

/** Runs the steps that a plan would, and expects k3s to be restarted once and nothing to be left. */
const expectRepairedBy = async (root: string, kinds: readonly StepKind[]): Promise<void> => {
  for (const kind of kinds) expect(await run(root, kind)).toMatchObject(DONE)
  expect(await k3sOf(root)).toMatchObject({ current: false })
  expect(await run(root, 'k3s.start')).toMatchObject(DONE)
  expect([await driftOf(root), (await k3sOf(root))?.current, startsOf(root)]).toEqual([{}, true, 2])
}

describe('files that were changed by hand', () => {
  it.each([
    ['an overwritten drop-in', K3S_LAYOUT.dropIn, overwrite],
    ['an overwritten server token', K3S_LAYOUT.serverToken, overwrite],
    ['a deleted agent token', K3S_LAYOUT.agentToken, rmSync],
    ["a unit without Drover's header", UNIT, overwrite],
    ['a deleted unit', UNIT, rmSync],
    ['a masked unit', UNIT, mask],
  ])('%s is reported and written again, and k3s restarts', async (_what, path, change) => {
    const root = await running()
    change(root + path)
    expect([await driftOf(root), (await k3sOf(root))?.role]).toEqual([{ files: [path] }, 'server'])
    await expectRepairedBy(root, ['k3s.config'])
  })

  it('an overwritten agent token is repaired even if the server has started with it', async () => {
    const root = await running()
    overwrite(root + K3S_LAYOUT.agentToken)
    writeK3sTokenFiles(root)
    expect(await run(root, 'tokens.read')).toMatchObject({ type: 'FAILED', code: 'k3s.token' })
    await expectRepairedBy(root, ['k3s.config'])
  })

  it('an overwritten environment file that Drover wrote is written again', async () => {
    const root = await running()
    const proxies = { http: 'http://10.0.0.1:3128', https: '', except: '' }
    await executeStepOnFakeHost({ root, order: orderForCase('k3s.config', 5), proxies })
    overwrite(`${root}${UNIT}.env`)
    expect(await driftOf(root)).toEqual({ files: [`${UNIT}.env`] })
    await expectRepairedBy(root, ['k3s.config'])
  })

  it.each(['k3s.rotate', 'k3s.to-etcd'] as const)(
    'nothing that %s writes counts as a change by hand',
    async (kind) => {
      const root = await running()
      const seen: unknown[] = []
      const host = interceptMutations(fakeHostAt(root), async (_name, _what, go) => {
        const result = await go()
        seen.push(await driftOf(root))
        return result
      })
      const secrets = { 'server-token': 'rotated' }
      const config = {
        'node-name': 'one',
        'node-ip': '10.0.0.11',
        disable: ['traefik'],
        'cluster-init': true,
      }
      const order = orderOf(kind, kind === 'k3s.to-etcd' ? { config } : {})
      expect(await executeStepOnFakeHost({ root, order, host, secrets })).toMatchObject(DONE)
      expect(new Set(seen.map((one) => JSON.stringify(one)))).toEqual(new Set(['{}']))
    },
  )
})

describe('a binary that was changed by hand', () => {
  it('a replaced binary is run once for its version, then overwritten without being staged', async () => {
    const root = await running()
    rmSync(root + K3S_LAYOUT.binary)
    writeFileSync(root + K3S_LAYOUT.binary, fakeK3sBinary('v1.36.10+k3s1'), { mode: 0o755 })
    let runs = 0
    const runVersion: ReturnType<typeof fakeHostAt>['tools']['runVersion'] = (path) => {
      runs += 1
      return fakeHostAt(root).tools.runVersion(path)
    }
    const host = withHostOverrides(fakeHostAt(root), { tools: { runVersion } })
    const readers = { ...FACT_READERS, ...createStatefulReaders(() => 0) }
    expect(await readers.binary(host)).toMatchObject({ version: 'v1.36.10+k3s1' })
    expect([await readers.drift(host), runs]).toEqual([{ binary: { hasRun: false }, start: 'old' }, 1])
    await expectRepairedBy(root, ['binary.install'])
  })

  it('a binary that is only staged is moved into place', async () => {
    const root = await running()
    await fakeHostAt(root).files.rename(K3S_LAYOUT.binary as never, K3S_LAYOUT.nextBinary as never)
    expect(await driftOf(root)).toEqual({ binary: { hasRun: false } })
    await expectRepairedBy(root, ['binary.install'])
  })

  it("a binary that isn't executable becomes executable again", async () => {
    const root = await running()
    chmodSync(root + K3S_LAYOUT.binary, 0o644)
    expect(await driftOf(root)).toHaveProperty('binary')
    expect(await run(root, 'binary.install')).toMatchObject(DONE)
    expect(await driftOf(root)).toEqual({})
  })
})

describe('lost data', () => {
  it('an uninstalled first server reports its lost datastore, and refuses to create a new cluster', async () => {
    const root = await running()
    await fakeHostAt(root).units.stop('k3s')
    for (const path of [UNIT, K3S_LAYOUT.binary, K3S_LAYOUT.data, '/etc/rancher/k3s'])
      rmSync(root + path, { recursive: true })
    expect([await k3sOf(root), (await driftOf(root)).datastore]).toEqual([null, 'missing'])
    for (const kind of ['binary.install', 'k3s.config'] as const)
      expect(await run(root, kind)).toMatchObject(DONE)
    expect([existsSync(root + K3S_LAYOUT.binary), await driftOf(root)]).toEqual([
      true,
      { datastore: 'missing' },
    ])
    expect(await run(root, 'k3s.start')).toMatchObject({ type: 'FAILED', code: 'k3s.data-gone' })
  })

  it("an uninstalled server's snapshot can still be restored", async () => {
    const root = await fresh('k3s.restore')
    await fakeHostAt(root).units.stop('k3s')
    for (const path of [
      UNIT,
      K3S_LAYOUT.binary,
      K3S_LAYOUT.data,
      '/etc/rancher/k3s',
      DROVER_LAYOUT.fileHashes,
    ])
      rmSync(root + path, { recursive: true })
    expect(await FACT_READERS.snapshots(fakeHostAt(root))).toMatchObject([{ opens: true }])
    for (const kind of ['binary.install', 'k3s.config', 'k3s.restore'] as const)
      expect(await run(root, kind)).toMatchObject(DONE)
    expect(await driftOf(root)).toEqual({})
  })

  it('etcd.discard refuses while the server has a datastore', async () => {
    const root = await fresh('etcd.leave')
    expect(await run(root, 'etcd.discard')).toMatchObject({ type: 'FAILED', code: 'etcd.remove' })
    expect(await k3sOf(root)).toMatchObject({ state: 'active' })
  })
})

describe('repairs in k3s.start', () => {
  it('a frozen k3s is killed instead of awaited, and the same order restarts it only once', async () => {
    const root = await running()
    const calls: string[] = []
    const change: ReturnType<typeof fakeHostAt>['tools']['change'] = (tool, args) => {
      calls.push(args.join(' '))
      return fakeHostAt(root).tools.change(tool, args)
    }
    const host = withHostOverrides(fakeHostAt(root), { tools: { change } })
    const order = orderOf('k3s.start', { restartFor: 'K3sFrozen' })
    for (const attempt of [1, 2])
      expect(await executeStepOnFakeHost({ root, order: { ...order, attempt }, host })).toMatchObject(DONE)
    expect(calls).toContain('kill --kill-who=main --signal=SIGKILL k3s.service')
    expect(startsOf(root)).toBe(2)
  })

  it('a disabled k3s is reported, and enabled without a restart', async () => {
    const root = await running()
    await fakeHostAt(root).units.disable('k3s')
    expect(await k3sOf(root)).toMatchObject({ disabled: true })
    await run(root, 'k3s.start')
    expect([(await k3sOf(root))?.disabled, startsOf(root)]).toEqual([undefined, 1])
  })

  it("with noWait, the step is done while k3s still isn't up", async () => {
    const root = await running()
    await fakeHostAt(root).units.stop('k3s')
    setK3sStartFailure(root, 'waiting for etcd')
    expect(await run(root, 'k3s.start', { noWait: true })).toMatchObject(DONE)
    expect(await k3sOf(root)).toMatchObject({ state: 'starting' })
  })

  it.each(['deactivating', 'inactive'])(
    "a start that doesn't wait for k3s still waits while its restart is %s",
    async (active) => {
      const root = await running()
      const real = fakeHostAt(root)
      await real.units.stop('k3s')
      let stoppingPolls = 0
      const units = {
        ...real.units,
        start: async (unit: string) => {
          await real.units.start(unit)
          stoppingPolls = 3
        },
        state: async (unit: string) => ({
          ...(await real.units.state(unit)),
          ...((stoppingPolls -= 1) >= 0 && { active }),
        }),
      }
      const order = { ...orderOf('k3s.start', { noWait: true }), attempt: 2 }
      expect(await executeStepOnFakeHost({ root, order, host: { ...real, units } })).toMatchObject(DONE)
      expect(stoppingPolls).toBeLessThan(0)
    },
  )

  it('a node password that differs from the saved one is restored only once it is rejected', async () => {
    const root = await running()
    const { observe, repair } = nodePasswordDriftRepair
    const path = root + K3S_LAYOUT.nodePassword
    await repair(fakeHostAt(root), 'unsaved', await observe(fakeHostAt(root)))
    writeFileSync(path, 'new')
    expect(await observe(fakeHostAt(root))).toEqual({ fact: 'changed', isUnsaved: false })
    await run(root, 'k3s.start')
    expect(readFileSync(path, 'utf8')).toBe('new')
    const written: string[] = []
    const host = interceptMutations(fakeHostAt(root), (name, what, go) => {
      written.push(`${name} ${what}`)
      return go()
    })
    const order = { ...orderOf('k3s.start', { restartFor: 'NodePasswordRejected' }), attempt: 2 }
    await executeStepOnFakeHost({ root, order, host })
    expect(written).toContain(`files.write ${K3S_LAYOUT.nodePassword}`)
  })
})
