import { writeFileSync } from 'node:fs'
import { type ScheduledJob, type OrderReport, formatCompactTime } from '@drover/protocol'
import { prepareHostForStepTest } from '@drover/test/contracts/step/execute-order.ts'
import {
  removeFakeHostDir,
  STEP_TEST_HOST_ID,
  fakeHostAt,
  createFakeHostDir,
  orderForCase,
  STEP_TEST_SECRETS,
} from '@drover/test/contracts/step/step-case.ts'
import { newOrderKeys, sealAndSign } from '@drover/test/kit/orders/sign-order.ts'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { readSnapshots } from '../host/read/snapshots.ts'
import { createExecutor, type Executor } from './executor.ts'
import { readFences } from './fences.ts'
import { readJournalHead } from './journal-head.ts'
import type { AttemptId } from './journal.ts'
import { journalFileName, readJournal } from './journal.ts'
import { runJournaledOrder } from './run-journaled.ts'

const keys = newOrderKeys()
const AT = Date.parse('2026-11-21T18:00:00Z')
const job = (what: ScheduledJob['what'] = 'sched', at = AT): ScheduledJob => ({ what, schedule: 'six', at })
const ID = `sched-six-${formatCompactTime(AT)}`

type Fixture = {
  root: string
  reports: OrderReport[]
  starts: AttemptId[]
  troubles: string[]
  open: Executor[]
}
const fixture: { now: Fixture | null } = { now: null }
const current = (): Fixture => {
  if (fixture.now === null) throw new Error('no test runs')
  return fixture.now
}
beforeEach(async () => {
  const root = createFakeHostDir()
  fixture.now = { root, reports: [], starts: [], troubles: [], open: [] }
  await prepareHostForStepTest(root, 'snapshot.take')
})
afterEach(() => {
  for (const executor of current().open) executor.stop()
  removeFakeHostDir(current().root)
})

/** An executor that runs each step in this process instead of a child process, once `wait` resolves. */
const executorOf = (wait: Promise<unknown> = Promise.resolve()): Executor => {
  const { root, reports, starts, troubles, open } = current()
  const running = new Set<string>()
  const run = async (id: AttemptId): Promise<void> => {
    await wait
    await runJournaledOrder(id, {
      dir: `${root}.resident`,
      host: () => fakeHostAt(root),
      coordinatorKey: async () => keys.verify,
      sealKey: async () => keys.seal.secret,
    })
  }
  const executor = createExecutor({
    dir: `${root}.resident`,
    host: fakeHostAt(root),
    hostId: STEP_TEST_HOST_ID,
    coordinatorKey: () => keys.verify,
    serverNow: () => null,
    launcher: {
      start: async (id) => {
        starts.push(id)
        running.add(id.order)
        void run(id).finally(() => running.delete(id.order))
      },
      isRunning: async (id) => running.has(id.order),
    },
    onReport: (report) => reports.push(report),
    onWarning: (text) => troubles.push(text),
    pollIntervalMs: 5,
  })
  open.push(executor)
  return executor
}

const results = (): readonly string[] =>
  current()
    .reports.filter(({ state }) => state === 'done' || state === 'failed' || state === 'refused')
    .map(({ order, state }) => `${order} ${state}`)
const ended = (count: number): Promise<void> =>
  vi.waitFor(() => expect(results()).toHaveLength(count), { timeout: 20_000 })
const names = async (): Promise<readonly string[]> =>
  (await readSnapshots(fakeHostAt(current().root))).map(({ name }) => name)

describe('scheduled jobs in the executor', () => {
  it('journals and runs a scheduled job without the coordinator, and keeps its result until acknowledged', async () => {
    const executor = executorOf()
    await executor.fire(job())
    await ended(1)
    expect(results()).toEqual([`${ID} done`])
    expect(await names()).toEqual([`six-${formatCompactTime(AT)}`])
    expect(executor.pending()).toMatchObject([{ order: ID, attempt: 1, state: 'done' }])
    const [first] = readJournal(
      `${current().root}.resident/${journalFileName({ order: ID as never, attempt: 1 })}`,
    )
    expect(first).toMatchObject({ type: 'FIRED', kind: 'snapshot.take', cluster: 'home' })
    expect(await readJournalHead(fakeHostAt(current().root))).toMatchObject({ count: 0 })
    expect(await readFences(fakeHostAt(current().root))).toEqual({ epoch: 0, fences: {} })
    executor.acknowledge({ order: ID as never, attempt: 1 })
    expect(executor.pending()).toEqual([])
  })

  it('a scheduled snapshot uses etcd if the host migrated to it after the schedule was set', async () => {
    removeFakeHostDir(current().root)
    current().root = createFakeHostDir()
    await prepareHostForStepTest(current().root, 'snapshot.take on etcd')
    await executorOf().fire(job())
    await ended(1)
    const [first] = readJournal(
      `${current().root}.resident/${journalFileName({ order: ID as never, attempt: 1 })}`,
    )
    expect(first).toMatchObject({ type: 'FIRED', kind: 'snapshot.take', params: { datastore: 'etcd' } })
  })

  it('never runs the same scheduled job twice', async () => {
    const executor = executorOf()
    await Promise.all([executor.fire(job()), executor.fire(job())])
    await executor.fire(job())
    await ended(1)
    await executor.fire(job())
    const next = executorOf()
    next.start()
    await next.fire(job())
    expect(current().starts).toHaveLength(1)
  })

  it('scheduled jobs go through the step queue and run one at a time', async () => {
    const gate = Promise.withResolvers<null>()
    const executor = executorOf(gate.promise)
    await executor.fire(job())
    await executor.fire(job('sched', AT + 60_000))
    await vi.waitFor(() => expect(current().starts).toHaveLength(1))
    expect(executor.open()).toBe(2)
    gate.resolve(null)
    await ended(2)
    expect(results()).toEqual([`${ID} done`, `sched-six-${formatCompactTime(AT + 60_000)} done`])
  })

  it('resumes a scheduled job after the agent is killed', async () => {
    const never = executorOf(new Promise(() => undefined))
    await never.fire(job())
    await vi.waitFor(() => expect(current().starts).toHaveLength(1))
    never.stop()
    executorOf().start()
    await ended(1)
    expect(await names()).toHaveLength(1)
  })

  it.each([
    ['VETO', 'order.veto', () => writeFileSync(`${current().root}/etc/drover/VETO`, '')],
    [
      'the policy',
      'order.policy',
      () =>
        writeFileSync(
          `${current().root}/etc/drover/policy.json`,
          '{"version":1,"deny_types":["snapshot.take"]}',
        ),
    ],
  ] as const)('reports a scheduled job that is refused by %s', async (_name, code, forbid) => {
    forbid()
    const executor = executorOf()
    await executor.fire(job())
    await executor.fire(job())
    expect(current().reports).toMatchObject([{ order: ID, state: 'refused', code }])
    expect(current().starts).toEqual([])
  })

  it('a scheduled job fails if the cluster was restored meanwhile or claim.json is corrupt', async () => {
    const gate = Promise.withResolvers<null>()
    await executorOf(gate.promise).fire(job())
    writeFileSync(
      `${current().root}/var/lib/drover/claim.json`,
      `{"cluster":"home","incarnation":2,"seed":"${STEP_TEST_HOST_ID}"}`,
    )
    gate.resolve(null)
    await ended(1)
    expect(current().reports.at(-1)).toMatchObject({ state: 'failed', code: 'order.claim' })
    writeFileSync(`${current().root}/var/lib/drover/claim.json`, '{')
    await expect(executorOf().fire(job('sched', AT + 60_000))).rejects.toMatchObject({
      code: 'order.claim',
    })
  })

  it('a failed scheduled job is retried as a new attempt until it succeeds, across agent restarts', async () => {
    const claim = (incarnation: number): void =>
      writeFileSync(
        `${current().root}/var/lib/drover/claim.json`,
        `{"cluster":"home","incarnation":${String(incarnation)},"seed":"${STEP_TEST_HOST_ID}"}`,
      )
    for (const attempt of [1, 2]) {
      const gate = Promise.withResolvers<null>()
      const executor = executorOf(gate.promise)
      expect(executor.tried(job())).toEqual(attempt === 1 ? null : { attempts: 1, failed: true })
      await executor.fire(job())
      expect(executor.tried(job())).toEqual({ attempts: attempt, failed: false })
      await executor.fire(job())
      claim(attempt + 1)
      gate.resolve(null)
      await ended(attempt)
      executor.stop()
    }
    const last = executorOf()
    await last.fire(job())
    await ended(3)
    await last.fire(job())
    expect(current().starts.map(({ attempt }) => attempt)).toEqual([1, 2, 3])
    expect(current().reports.at(-1)).toMatchObject({
      order: ID,
      attempt: 3,
      state: 'done',
      result: { incarnation: 3 },
    })
    expect([await names(), last.tried(job())]).toEqual([
      [`six-${formatCompactTime(AT)}`],
      { attempts: 3, failed: false },
    ])
  })

  it('a prune job deletes an old scheduled snapshot, and can be attempted again if it fails', async () => {
    const executor = executorOf()
    for (const minute of [0, 1]) await executor.fire(job('sched', AT + minute * 60_000))
    await ended(2)
    await executor.fire(job('prune'))
    await ended(3)
    expect(await names()).toEqual([`six-${formatCompactTime(AT + 60_000)}`])
    for (const attempt of [1, 2]) {
      await executor.fire(job('prune', AT + 60_000))
      await ended(3 + attempt)
      expect(current().reports.at(-1)).toMatchObject({ attempt, state: 'failed', code: 'snapshot.last' })
    }
  })

  it("refuses an order from the network that uses a scheduled job's id", async () => {
    const executor = executorOf()
    const signed = await sealAndSign(
      keys,
      { ...orderForCase('snapshot.take'), id: ID } as never,
      STEP_TEST_SECRETS,
    )
    await executor.submit(signed)
    expect([...current().reports, ...current().starts]).toEqual([])
    expect(current().troubles).toEqual(["refused an order: its signature isn't valid"])
  })
})
