import {
  ClusterResponseSchema,
  scheduledJobId,
  ScheduledJobResponseSchema,
  OrderIdSchema,
  type OrderReport,
  formatMessage,
  formatCompactTime,
} from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  connectAllHosts,
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readEvents } from '../../store/events.ts'
import { readScheduledJobs } from '../../store/backups/scheduled-jobs.ts'
import { readOrder } from '../../store/orders.ts'

type Fixture = { coordinator: TestCoordinator; site: ScriptedFleet }
const current: { now: Fixture | null } = { now: null }
const fixture = (): Fixture => {
  if (current.now === null) throw new Error('no test runs')
  return current.now
}

const ORDER = OrderIdSchema.parse('sched-snapshot-20261121t1800z')
const done: OrderReport = {
  order: ORDER,
  attempt: 1,
  state: 'done',
  result: {},
  recovered: false,
  elapsedMs: 900,
}
const failed = {
  code: 'step.space',
  message: 'the disk is full',
  evidence: '',
  undone: 'undone',
  elapsedMs: 1,
} as const

const sendReport = async (report: OrderReport, hostIndex: 0 | 1 = 0): Promise<void> => {
  const { coordinator, site } = fixture()
  const session = coordinator.hub.session(site.hosts[hostIndex].id)
  if (session === undefined) throw new Error('not connected')
  await coordinator.handlers.report(session, report, { id: `r-${report.order}`, waitedMs: 0 })
}
const eventTexts = async (): Promise<readonly string[]> =>
  (await readEvents(fixture().coordinator.context.db, 0, 1000))
    .filter(({ said: { code } }) => code.startsWith('schedule.'))
    .map((event) => `${String(event.cluster)}: ${formatMessage(event.said)}`)

beforeEach(async () => {
  const coordinator = await startTestCoordinator()
  const site = await enrolServerAndWorker(coordinator)
  current.now = { coordinator, site }
  await connectAllHosts(coordinator, site)
})
afterEach(() => fixture().coordinator.remove())

const bringUp = async (): Promise<void> => {
  const { coordinator, site } = fixture()
  const token = await coordinator.token('admin')
  const { json } = await callApi(coordinator, 'POST /api/v1/clusters/home/forecast', {
    token,
    body: { spec: SMALL_SPEC.replace('snapshots: false\n', '') },
  })
  await callApi(coordinator, `POST /api/v1/forecasts/${String(json['id'])}/approve`, {
    token,
    body: { hash: json['hash'] },
  })
  await advanceSecondsUntil(coordinator, site, { until: () => runStateOf(coordinator) === 'done' })
}

describe("results of a host's scheduled jobs", () => {
  it("a host's scheduled snapshot result is stored once and emits no event, even if reported twice", async () => {
    await bringUp()
    await sendReport({ order: ORDER, attempt: 1, state: 'received' })
    expect(await eventTexts()).toEqual([])
    await sendReport(done)
    await sendReport(done)
    await sendReport({ ...done, order: OrderIdSchema.parse('prune-snapshot-20261120t0000z') })
    expect(await eventTexts()).toEqual([])
    const { coordinator, site } = fixture()
    expect(coordinator.context.state.scheduledJobs.get(site.hosts[0].id)).toHaveLength(1)
    expect(await readOrder(coordinator.context.db, `${site.hosts[0].id}/${ORDER}/1`)).toMatchObject({
      cluster: 'home',
      kind: 'snapshot.take',
      state: { kind: 'done' },
      run: null,
    })
    await coordinator.plan()
    expect(runStateOf(coordinator)).toBe('done')
  })

  it('failed scheduled jobs emit a separate event for each attempt and each host', async () => {
    await bringUp()
    await sendReport({ ...failed, order: ORDER, attempt: 1, state: 'failed' })
    await sendReport(
      {
        order: ORDER,
        attempt: 1,
        state: 'refused',
        code: 'order.veto',
        message: 'the file /etc/drover/VETO exists',
      },
      1,
    )
    await sendReport({
      ...failed,
      order: OrderIdSchema.parse('prune-snapshot-20261120t0000z'),
      attempt: 1,
      state: 'failed',
    })
    await sendReport({
      ...failed,
      order: OrderIdSchema.parse('prune-snapshot-20261120t0000z'),
      attempt: 2,
      state: 'failed',
    })
    expect(await eventTexts()).toEqual([
      "home: on node-1, schedule snapshot didn't take the snapshot planned for 2026-11-21T18:00Z: the disk is full",
      "home: on node-2, schedule snapshot didn't take the snapshot planned for 2026-11-21T18:00Z: the file /etc/drover/VETO exists",
      "home: on node-1, schedule snapshot couldn't remove its snapshot of 2026-11-20T00:00Z: the disk is full",
      "home: on node-1, schedule snapshot couldn't remove its snapshot of 2026-11-20T00:00Z: the disk is full",
    ])
  })

  it('names the old snapshots and folders that a cleanup job removed', async () => {
    await bringUp()
    const tidy = OrderIdSchema.parse('tidy-kept-20261121t1801z')
    await sendReport({
      ...done,
      order: tidy,
      result: { snapshots: ['before-v1.35.1-k3s1-1'], folders: ['db.before-2'], bytes: 28 },
    })
    await sendReport({
      ...failed,
      order: OrderIdSchema.parse('tidy-kept-20261121t1802z'),
      attempt: 1,
      state: 'failed',
    })
    expect(await eventTexts()).toEqual([
      'home: on node-1, removed old data that Drover had kept from earlier changes: before-v1.35.1-k3s1-1, db.before-2',
      "home: on node-1, couldn't remove old data that Drover had kept from earlier changes: the disk is full",
    ])
  })

  it('a failed scheduled snapshot is listed with its attempts, and reported until a retry succeeds', async () => {
    await bringUp()
    const { coordinator } = fixture()
    const token = await coordinator.token('viewer')
    const listed = async (): Promise<readonly string[]> => {
      const all = ScheduledJobResponseSchema.array().parse(
        JSON.parse((await callApi(coordinator, 'GET /api/v1/firings', { token })).text),
      )
      return all.map(({ host, state, planned, attempts, snapshot, message }) =>
        [
          host,
          state,
          new Date(planned).toISOString().slice(11, 16),
          attempts,
          snapshot.slice(-6),
          message ?? '-',
        ].join(' '),
      )
    }
    const found = async (): Promise<readonly string[]> => {
      const { findings } = ClusterResponseSchema.parse(
        (await callApi(coordinator, 'GET /api/v1/clusters/home', { token })).json,
      )
      return findings
        .filter(({ said: { code } }) => code === 'finding.no-snapshot')
        .map(({ said: one }) => formatMessage(one))
    }
    const [due] = await listed()
    expect([due, await found()]).toEqual([expect.stringMatching(/^node-1 due \d\d:00 0 t\d{4}z -$/), []])
    const planned = coordinator.clock.now() + 60_000 - (coordinator.clock.now() % 60_000)
    const [first, second] = [planned, planned + 60_000].map((at) =>
      scheduledJobId({ what: 'sched', schedule: 'snapshot', at }),
    )
    if (first === undefined || second === undefined) throw new Error('no ids')
    const snapshot = {
      name: 'snapshot-x',
      cluster: 'home',
      incarnation: 1,
      datastore: 'sqlite',
      at: planned + 700,
      bytes: 1,
      sha256: 'a'.repeat(64),
      grade: 'consistent',
      objects: 1,
      version: 'v1.36.2+k3s1',
      token: '0123456789ab',
    }
    await sendReport({ ...failed, order: first, attempt: 1, state: 'failed' })
    await sendReport({ ...failed, order: first, attempt: 2, state: 'failed', message: 'still full' })
    const time = new Date(planned).toISOString().slice(11, 16)
    expect(await listed()).toContain(
      `node-1 failed ${time} 2 ${formatCompactTime(planned).slice(-6)} still full`,
    )
    expect(await found()).toEqual([
      `node-1 didn't take the snapshot of home planned for ${new Date(planned).toISOString().slice(0, 16)}Z (tries: 2): still full`,
    ])
    await sendReport({ ...done, order: first, attempt: 3, result: snapshot })
    expect([(await listed()).filter((line) => !line.includes(' due ')), await found()]).toEqual([
      [`node-1 done ${time} 3 ${formatCompactTime(planned).slice(-6)} -`],
      [],
    ])
    await sendReport({
      order: second,
      attempt: 1,
      state: 'refused',
      code: 'order.veto',
      message: 'the file /etc/drover/VETO exists',
    })
    expect(await found()).toHaveLength(1)
    const known = coordinator.context.state.scheduledJobs.get(fixture().site.hosts[0].id)
    expect([
      ...(await readScheduledJobs(coordinator.context.db, [fixture().site.hosts[0].id])).values(),
    ]).toEqual([known])
    expect(known).toHaveLength(4)
  })

  it('acknowledges and drops a result from a host without a cluster', async () => {
    await sendReport(done)
    expect(await eventTexts()).toEqual([])
  })

  it("shows the host's schedule in the cluster response", async () => {
    await bringUp()
    const { coordinator } = fixture()
    const { json } = await callApi(coordinator, 'GET /api/v1/clusters/home', {
      token: await coordinator.token('viewer'),
    })
    const { schedules } = ClusterResponseSchema.parse(json)
    expect(schedules).toMatchObject([
      { host: 'node-1', name: 'snapshot', cron: '0 */6 * * *', timeZone: 'UTC', keep: 8, lastAt: null },
    ])
    const { nextAt } = schedules[0] ?? {}
    expect(new Date(nextAt ?? 1).getUTCHours() % 6).toBe(0)
    expect(nextAt).toBeGreaterThan(coordinator.clock.now())
  })
})
