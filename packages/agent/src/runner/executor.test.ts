import { writeFileSync } from 'node:fs'
import { NO_CLUSTER, type Order, type OrderReport, OrderReportSchema } from '@drover/protocol'
import { newOrderKeys, sealAndSign } from '@drover/test/kit/orders/sign-order.ts'
import { readK3sEventLog } from '@drover/test/kit/fake-host/fake-host.ts'
import {
  removeFakeHostDir,
  STEP_TEST_HOST_ID,
  fakeHostAt,
  createFakeHostDir,
  orderForCase,
  STEP_TEST_SECRETS,
} from '@drover/test/contracts/step/step-case.ts'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { readAppliedRevision } from '../host/read/applied-revision.ts'
import { createExecutor, type Executor } from './executor.ts'
import { readJournalHead } from './journal-head.ts'
import { type AttemptId, journalFileName, readJournal } from './journal.ts'
import type { Launcher } from './launcher.ts'
import { runJournaledOrder } from './run-journaled.ts'

const keys = newOrderKeys()
type Fixture = { root: string; reports: OrderReport[]; troubles: string[]; open: Executor[] }
const newFixture = (): Fixture => ({ root: createFakeHostDir(), reports: [], troubles: [], open: [] })
const fixture: { now: Fixture | null } = { now: null }
const current = (): Fixture => {
  if (fixture.now === null) throw new Error('no test runs')
  return fixture.now
}

beforeEach(() => {
  fixture.now = newFixture()
})
afterEach(() => {
  for (const executor of current().open) executor.stop()
  removeFakeHostDir(current().root)
})

/**
 * A launcher that runs the step in this process instead of a child process. If `die` returns true, the step
 * exits without doing anything.
 */
const launcher = (starts: AttemptId[], die = (): boolean => false): Launcher => {
  const running = new Set<string>()
  return {
    start: async (id) => {
      starts.push(id)
      if (die()) return
      running.add(id.order)
      const child = {
        dir: `${current().root}.journal`,
        host: () => fakeHostAt(current().root),
        coordinatorKey: async () => keys.verify,
        sealKey: async () => keys.seal.secret,
      }
      void runJournaledOrder(id, child).finally(() => running.delete(id.order))
    },
    isRunning: async (id) => running.has(id.order),
  }
}

const executorOf = (wanted: Launcher): Executor => {
  const executor = createExecutor({
    dir: `${current().root}.journal`,
    host: fakeHostAt(current().root),
    hostId: STEP_TEST_HOST_ID,
    coordinatorKey: () => keys.verify,
    serverNow: () => 1000,
    launcher: wanted,
    onReport: (report) => current().reports.push(report),
    onWarning: (text) => current().troubles.push(text),
    pollIntervalMs: 5,
  })
  current().open.push(executor)
  return executor
}

const install = orderForCase('binary.install')
const config = orderForCase('k3s.config')
const results = (): readonly string[] =>
  current()
    .reports.filter(({ state }) => state !== 'received' && state !== 'progress')
    .map((report) => `${report.order} ${report.state}`)
const ended = (count: number): Promise<void> =>
  vi.waitFor(() => expect(results()).toHaveLength(count), { timeout: 20_000 })

describe('createExecutor', () => {
  it('executes orders in arrival order and keeps their results until acknowledged', async () => {
    const starts: AttemptId[] = []
    const executor = executorOf(launcher(starts))
    executor.start()
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await executor.submit(await sealAndSign(keys, config, STEP_TEST_SECRETS))
    await ended(2)
    expect(results()).toEqual([`${install.id} done`, `${config.id} done`])
    expect(starts.map(({ order }) => order)).toEqual([install.id, config.id])
    expect(executor.pending()).toHaveLength(2)
    executor.acknowledge({ order: install.id, attempt: 1 })
    executor.acknowledge({ order: install.id, attempt: 1 })
    expect(executor.pending().map(({ order }) => order)).toEqual([config.id])
    expect(executor.open()).toBe(0)
    expect(await readJournalHead(fakeHostAt(current().root))).toMatchObject({ count: 2 })
  })

  it("a transfer of a backup that never ends doesn't delay the cluster's orders, also after a restart", async () => {
    const transfer = { ...orderForCase('copies.store'), cluster: NO_CLUSTER } as Order
    const real = launcher([])
    const stuck: Launcher = {
      ...real,
      isRunning: async (id) => id.order === transfer.id || real.isRunning(id),
    }
    const first = executorOf(stuck)
    await first.submit(await sealAndSign(keys, transfer, STEP_TEST_SECRETS))
    await first.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await ended(1)
    first.stop()
    const second = executorOf(stuck)
    second.start()
    await second.submit(await sealAndSign(keys, config, STEP_TEST_SECRETS))
    await ended(2)
    expect(results()).toEqual([`${install.id} done`, `${config.id} done`])
  })

  it("a restore drill that is still running doesn't delay other orders", async () => {
    const drill = orderForCase('backup.drill')
    const others = launcher([])
    const executor = executorOf({
      start: others.start,
      isRunning: async (id) => id.order === drill.id || others.isRunning(id),
    })
    await executor.submit(await sealAndSign(keys, drill, STEP_TEST_SECRETS))
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await ended(1)
    expect([results(), executor.open()]).toEqual([[`${install.id} done`], 0])
  })

  it("the rescue of a full etcd doesn't wait behind a drill or a step", async () => {
    const stuck = [orderForCase('backup.drill'), install]
    const others = launcher([])
    const rescue = orderForCase('etcd.disarm')
    const executor = executorOf({
      start: async (id, limitMs) => (id.order === rescue.id ? others.start(id, limitMs) : undefined),
      isRunning: async (id) => id.order !== rescue.id || others.isRunning(id),
    })
    for (const order of [...stuck, rescue])
      await executor.submit(await sealAndSign(keys, order, STEP_TEST_SECRETS))
    await ended(1)
    expect(results()).toEqual([expect.stringContaining(rescue.id)])
  })

  it("an uncordon doesn't wait behind a drain, whose pods may need that Node", async () => {
    const drain = orderForCase('node.drain')
    const others = launcher([])
    const uncordon = orderForCase('node.uncordon')
    const executor = executorOf({
      start: others.start,
      isRunning: async (id) => id.order === drain.id || others.isRunning(id),
    })
    await executor.submit(await sealAndSign(keys, drain, STEP_TEST_SECRETS))
    await executor.submit(await sealAndSign(keys, uncordon, STEP_TEST_SECRETS))
    await ended(1)
    expect([results(), executor.open()]).toEqual([[expect.stringContaining(uncordon.id)], 1])
  })

  it('keeps the revision of a step that is done, once the host belongs to that cluster', async () => {
    const executor = executorOf(launcher([]))
    const revisionAfter = async (order: Order, number: number) => {
      const revision = { number, digest: '0123456789abcdef' }
      await executor.submit(await sealAndSign(keys, { ...order, revision }, STEP_TEST_SECRETS))
      await ended(number)
      return (await readAppliedRevision(fakeHostAt(current().root)))?.number
    }
    executor.start()
    expect(await revisionAfter(install, 1)).toBeUndefined()
    expect(await revisionAfter(config, 2)).toBe(2)
  })

  it('answers a duplicate order with the recorded result and does not run it again', async () => {
    const starts: AttemptId[] = []
    const executor = executorOf(launcher(starts))
    const signed = await sealAndSign(keys, install, STEP_TEST_SECRETS)
    await executor.submit(signed)
    await ended(1)
    await executor.submit(signed)
    expect(results()).toEqual([`${install.id} done`, `${install.id} done`])
    expect(starts).toHaveLength(1)
  })

  it('the executor records a refused step, but records nothing for one with an invalid signature', async () => {
    writeFileSync(
      `${current().root}/var/lib/drover/claim.json`,
      '{"cluster":"other","incarnation":1,"seed":"h-aaaaaaaaaaaaaaaa"}',
    )
    const executor = executorOf(launcher([]))
    await executor.submit(await sealAndSign(newOrderKeys(), install, STEP_TEST_SECRETS))
    expect(current().reports).toEqual([])
    expect(current().troubles).toEqual(["refused an order: its signature isn't valid"])
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    expect(executor.pending()).toMatchObject([{ order: install.id, state: 'refused', code: 'order.claim' }])
  })

  it('the executor resumes unfinished steps after the agent restarts', async () => {
    const never: Launcher = { start: () => new Promise(() => undefined), isRunning: async () => false }
    const first = executorOf(never)
    await first.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    expect(first.open()).toBe(1)
    first.stop()
    const second = executorOf(launcher([]))
    second.start()
    await ended(1)
    expect(results()).toEqual([`${install.id} done`])
  })

  it("keeps the order and retries when systemd fails to report the unit's state", async () => {
    const starts: AttemptId[] = []
    const works = launcher(starts)
    let calls = 0
    const executor = executorOf({
      ...works,
      isRunning: (id) =>
        [1, 2].includes((calls += 1))
          ? Promise.reject(new Error('systemctl show failed'))
          : works.isRunning(id),
    })
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await ended(1)
    expect(results()).toEqual([`${install.id} done`])
    expect(starts).toHaveLength(1)
    expect(current().troubles).toHaveLength(2)
    expect(current().troubles[0]).toContain('systemctl show failed; trying again')
  })

  it('the executor restarts a step process that exits without a result, and eventually fails the step', async () => {
    const starts: AttemptId[] = []
    let deaths = 0
    const executor = executorOf(launcher(starts, () => (deaths += 1) <= 2))
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await ended(1)
    expect(starts).toHaveLength(3)
    expect(results()).toEqual([`${install.id} done`])
    const always = executorOf(launcher(starts, () => true))
    await always.submit(await sealAndSign(keys, config, STEP_TEST_SECRETS))
    await ended(2)
    expect(current().reports.at(-1)).toMatchObject({
      state: 'failed',
      code: 'step.indeterminate',
      undone: 'nothing-to-undo',
    })
  })

  it('reports a corrupt journal and leaves it unchanged', async () => {
    const first = executorOf(launcher([]))
    const signed = await sealAndSign(keys, install, STEP_TEST_SECRETS)
    await first.submit(signed)
    await ended(1)
    const path = `${current().root}.journal/${journalFileName({ order: install.id, attempt: 1 })}`
    writeFileSync(path, 'x'.repeat(5), { flag: 'r+' })
    expect(() => readJournal(path)).toThrow('broken record')
    const second = executorOf(launcher([]))
    second.start()
    await second.submit(signed)
    expect(current().reports.slice(-2)).toMatchObject([
      { state: 'failed', code: 'step.journal' },
      { state: 'failed', code: 'step.journal' },
    ])
  })

  it('relays step progress, and keeps tokens out of journals and reports', async () => {
    const executor = executorOf(launcher([]))
    for (const kind of ['binary.install', 'k3s.config', 'k3s.start'] as const)
      await executor.submit(await sealAndSign(keys, orderForCase(kind), STEP_TEST_SECRETS))
    await ended(3)
    expect(readK3sEventLog(current().root)).toEqual(['start server', 'initialise'])
    const withProgress = current().reports.flatMap((report) =>
      report.state === 'progress' ? [OrderReportSchema.parse(report).order] : [],
    )
    expect(withProgress).toContain(install.id)
    const journals = [install, config].map(({ id }) =>
      JSON.stringify(readJournal(`${current().root}.journal/${journalFileName({ order: id, attempt: 1 })}`)),
    )
    for (const secret of Object.values(STEP_TEST_SECRETS))
      expect(`${journals.join()} ${JSON.stringify(current().reports)}`).not.toContain(secret)
  })
})
