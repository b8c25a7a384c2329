import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import {
  DROVER_LAYOUT,
  OrderIdSchema,
  type OrderReport,
  type Schedule,
  type ScheduledJob,
  wallClockOf,
} from '@drover/protocol'
import {
  createFakeHostDir,
  fakeHostAt,
  removeFakeHostDir,
  STEP_TEST_HOST_ID,
} from '@drover/test/contracts/step/step-case.ts'
import { ensureSimUnit, updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { type DueJobs, findDueJobs } from '../core/schedule/due.ts'
import type { JobAttempts } from '../core/schedule/retry.ts'
import { readLastRunTimes, readSchedules, renderSchedules, writeLastRunTimes } from './schedule-file.ts'
import { createScheduler, type Scheduler } from './scheduler.ts'

const SIX: Schedule = {
  name: 'six',
  cron: '0 */6 * * *',
  timeZone: 'UTC',
  jitterS: 0,
  kind: 'snapshot.take',
  params: { datastore: 'sqlite' },
  keep: 2,
}
const at = (text: string): number => Date.parse(`2026-11-${text}:00Z`)

type Fixture = {
  root: string
  now: number
  asked: number
  fired: string[]
  troubles: string[]
  fails: boolean
  tried: Record<string, JobAttempts>
  read: number
}
const shared: { now: Fixture | null; scheduler: Scheduler | null } = { now: null, scheduler: null }
const current = (): Fixture => {
  if (shared.now === null) throw new Error('no test runs')
  return shared.now
}

/** Computes the due jobs in this process. The real scheduler starts a child process for that. */
const fakeQueryDue = (fixture: Fixture) => async (): Promise<DueJobs> => {
  fixture.asked += 1
  const file = await readSchedules(fakeHostAt(fixture.root))
  if (file === null || file === 'damaged') throw new Error('damaged')
  return findDueJobs({
    ...file,
    fired: await readLastRunTimes(fakeHostAt(fixture.root)),
    now: fixture.now,
    host: STEP_TEST_HOST_ID,
    clockOf: wallClockOf,
  })
}

const fakeSubmit =
  (fixture: Fixture) =>
  async ({ what, schedule, at: planned }: ScheduledJob): Promise<void> => {
    if (fixture.fails) throw new Error('ENOSPC')
    const name = `${what} ${schedule} ${new Date(planned).toISOString().slice(5, 16)}`
    fixture.fired.push(name)
    fixture.tried[name] = { attempts: (fixture.tried[name]?.attempts ?? 0) + 1, failed: false }
  }

const fakeAttempts =
  (fixture: Fixture) =>
  ({ what, schedule, at: planned }: ScheduledJob): JobAttempts | null => {
    fixture.read += 1
    return fixture.tried[`${what} ${schedule} ${new Date(planned).toISOString().slice(5, 16)}`] ?? null
  }

const scheduler = (): Scheduler => {
  if (shared.scheduler === null) throw new Error('no test runs')
  return shared.scheduler
}
const file = (name: string): string => `${current().root}${name}`
const schedules = (change: Partial<Schedule> = {}, cluster = 'home'): void =>
  writeFileSync(
    file(DROVER_LAYOUT.schedules),
    renderSchedules({ cluster: cluster as never, since: at('20T00:30'), schedules: [{ ...SIX, ...change }] }),
  )

const newScheduler = (fixture: Fixture): void => {
  shared.scheduler = createScheduler({
    host: fakeHostAt(fixture.root),
    queryDue: fakeQueryDue(fixture),
    fire: fakeSubmit(fixture),
    tried: fakeAttempts(fixture),
    now: () => fixture.now,
    onWarning: (text) => fixture.troubles.push(text),
    pollIntervalMs: 5,
  })
}

/** Each test gets its own fixture, because a stopped scheduler may still be finishing a poll. */
const createFixture = (): void => {
  const root = createFakeHostDir()
  const fixture: Fixture = {
    root,
    now: at('21T13:00'),
    asked: 0,
    fired: [],
    troubles: [],
    fails: false,
    tried: {},
    read: 0,
  }
  shared.now = fixture
  newScheduler(fixture)
  writeFileSync(file(DROVER_LAYOUT.claim), `{"cluster":"home","incarnation":1,"seed":"${STEP_TEST_HOST_ID}"}`)
}

const NOON = 'sched six 11-21T12:00'
const NOON_ORDER = OrderIdSchema.parse('sched-six-20261121t1200z')

/** Marks the last attempt of the noon job as failed. */
const noonFails = (): void => {
  current().tried[NOON] = { attempts: current().tried[NOON]?.attempts ?? 1, failed: true }
  scheduler().onOrderEnded({
    order: NOON_ORDER,
    attempt: 1,
    state: 'failed',
    code: 'step.space',
    message: '',
    evidence: '',
    undone: 'undone',
    elapsedMs: 1,
  })
}

const putSnapshot = (name: string, grade = 'consistent'): void => {
  for (const folder of ['/etc/rancher/k3s', `/var/lib/drover/snapshots/${name}`])
    mkdirSync(file(folder), { recursive: true })
  writeFileSync(file('/etc/rancher/k3s/drover-server-token'), 'token')
  const token = createHash('sha256').update('token').digest('hex').slice(0, 12)
  const meta = {
    name,
    cluster: 'home',
    incarnation: 1,
    datastore: 'sqlite',
    at: 1,
    bytes: 1,
    sha256: 'a'.repeat(64),
    grade,
    objects: 1,
    version: 'v1.36.2+k3s1',
    token,
  }
  writeFileSync(file(`/var/lib/drover/snapshots/${name}/state.db`), 'x')
  writeFileSync(file(`/var/lib/drover/snapshots/${name}/meta.json`), JSON.stringify(meta))
}

const setK3sState = (active: 'inactive' | 'active'): void => {
  mkdirSync(file('/etc/systemd/system'), { recursive: true })
  writeFileSync(file('/etc/systemd/system/k3s.service'), '')
  updateHostState(current().root, (state) =>
    Object.assign(ensureSimUnit(state, 'k3s'), { active, enabled: true, read: '' }),
  )
}

const eventually = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 10_000, interval: 2 })
const lastRunTimes = (): Promise<Readonly<Record<string, number>>> =>
  readLastRunTimes(fakeHostAt(current().root))

beforeEach(createFixture)
afterEach(() => {
  scheduler().stop()
  removeFakeHostDir(current().root)
})

describe('createScheduler', () => {
  it('runs a due job once, records it, and runs the next at its scheduled time', async () => {
    schedules()
    scheduler().start()
    await eventually(() =>
      expect(readFileSync(file(DROVER_LAYOUT.fired), 'utf8')).toBe(`{"six":${String(at('21T12:00'))}}\n`),
    )
    current().now = at('21T18:00')
    await eventually(() => expect(current().fired).toHaveLength(2))
    expect(current().fired).toEqual(['sched six 11-21T12:00', 'sched six 11-21T18:00'])
  })

  it('does not recompute due jobs until the file changes or a job is due', async () => {
    schedules()
    scheduler().start()
    await eventually(() => expect(current().fired).toHaveLength(1))
    const { asked } = current()
    for (const minute of [5, 10, 15]) {
      current().now = at(`21T13:${String(minute).padStart(2, '0')}`)
      scheduler().onOrderEnded({
        order: OrderIdSchema.parse('ord-aaaaaaaaaaaaaaaa'),
        attempt: 1,
        state: 'done',
        result: {},
        recovered: false,
        elapsedMs: 1,
      })
    }
    current().now = at('21T18:00')
    await eventually(() => expect(current().fired).toHaveLength(2))
    expect(current().asked).toBe(asked + 1)
  })

  it('picks up added, changed and removed schedules', async () => {
    scheduler().start()
    schedules({ cron: '30 12 * * *' })
    await eventually(() => expect(current().fired).toEqual(['sched six 11-21T12:30']))
    schedules({ cron: '45 12 * * *' })
    utimesSync(file(DROVER_LAYOUT.schedules), 1, 1)
    await eventually(() => expect(current().fired).toHaveLength(2))
    rmSync(file(DROVER_LAYOUT.schedules))
    current().now = at('25T13:00')
    scheduler().onOrderEnded({
      order: OrderIdSchema.parse('ord-aaaaaaaaaaaaaaaa'),
      attempt: 1,
      state: 'done',
      result: {},
      recovered: false,
      elapsedMs: 1,
    })
    await eventually(() => expect(current().troubles).toEqual([]))
    expect(current().fired).toHaveLength(2)
  })

  it('does not run a job twice when the clock goes back', async () => {
    schedules()
    scheduler().start()
    await eventually(() => expect(current().fired).toHaveLength(1))
    const { asked } = current()
    current().now = at('21T11:00')
    await eventually(() => expect(current().asked).toBe(asked + 1))
    current().now = at('21T18:00')
    await eventually(() => expect(current().fired).toHaveLength(2))
    expect(new Set(current().fired).size).toBe(2)
  })

  it.each([
    ['until k3s is up, as after a boot', () => (setK3sState('active'), void (current().now += 10))],
    ['but not forever', () => void (current().now += 600_000)],
  ])('defers a scheduled job %s', async (_name, then) => {
    setK3sState('inactive')
    schedules()
    scheduler().start()
    await eventually(() => {
      current().now += 10
      expect(current().asked).toBeGreaterThan(2)
    })
    expect(current().fired).toEqual([])
    then()
    await eventually(() => expect(current().fired).toEqual(['sched six 11-21T12:00']))
  })

  it('retries a job that could not be journaled', async () => {
    schedules()
    current().fails = true
    scheduler().start()
    await eventually(() => expect(current().troubles).toHaveLength(1))
    expect(await lastRunTimes()).toEqual({})
    current().fails = false
    current().now += 60_000
    await eventually(() => expect(current().fired).toEqual(['sched six 11-21T12:00']))
  })

  it('the scheduler retries a failed job with increasing delays until it succeeds', async () => {
    schedules()
    scheduler().start()
    await eventually(() => expect(current().fired).toEqual([NOON]))
    for (const [index, minutes] of [1, 5, 15, 60].entries()) {
      const { read } = current()
      noonFails()
      await eventually(() => expect(current().read).toBeGreaterThan(read + 1))
      current().now += minutes * 60_000 - 1
      const again = current().read
      await eventually(() => expect(current().read).toBeGreaterThan(again + 1))
      expect(current().fired).toHaveLength(index + 1)
      current().now += 1
      await eventually(() => expect(current().fired).toHaveLength(index + 2))
    }
    const { read } = current()
    current().now += 10 * 60_000
    await fakeHostAt(current().root).pause(50)
    expect([current().fired, current().read - read]).toEqual([[NOON, NOON, NOON, NOON, NOON], 0])
  })

  it('an agent restart restarts the retry delay of a failed job', async () => {
    schedules()
    await writeLastRunTimes(fakeHostAt(current().root), { six: at('21T12:00') })
    current().tried[NOON] = { attempts: 2, failed: true }
    scheduler().start()
    await eventually(() => expect(current().read).toBeGreaterThan(1))
    scheduler().stop()
    current().now += 4 * 60_000
    newScheduler(current())
    scheduler().start()
    const { read } = current()
    await eventually(() => expect(current().read).toBeGreaterThan(read + 2))
    current().now += 4 * 60_000
    await fakeHostAt(current().root).pause(30)
    expect(current().fired).toEqual([])
    current().now += 60_000
    await eventually(() => expect(current().fired).toEqual([NOON]))
  })

  it('stops retrying a failed job when the next one is due or its schedule is removed', async () => {
    schedules()
    scheduler().start()
    await eventually(() => expect(current().fired).toEqual([NOON]))
    noonFails()
    current().now = at('21T18:00')
    await eventually(() => expect(current().fired).toEqual([NOON, 'sched six 11-21T18:00']))
    rmSync(file(DROVER_LAYOUT.schedules))
    current().tried['sched six 11-21T18:00'] = { attempts: 1, failed: true }
    noonFails()
    current().now += 120_000
    await fakeHostAt(current().root).pause(50)
    expect(current().fired).toHaveLength(2)
  })

  it("the scheduler doesn't retry a failed job while k3s is starting", async () => {
    schedules()
    await writeLastRunTimes(fakeHostAt(current().root), { six: at('21T12:00') })
    current().tried[NOON] = { attempts: 1, failed: true }
    setK3sState('inactive')
    scheduler().start()
    await eventually(() => expect(current().read).toBeGreaterThan(1))
    current().now += 61_000
    const { read } = current()
    await eventually(() => expect(current().read).toBeGreaterThan(read + 2))
    expect(current().fired).toEqual([])
    setK3sState('active')
    await eventually(() => expect(current().fired).toEqual([NOON]))
  })

  it.each([
    ['of another cluster', () => schedules({}, 'other'), /cluster other/],
    ['damaged', () => writeFileSync(file(DROVER_LAYOUT.schedules), '{'), /damaged/],
    [
      'of a host whose claim is damaged',
      () => (schedules(), writeFileSync(file(DROVER_LAYOUT.claim), '{')),
      /claim\.json is damaged/,
    ],
  ])('runs no jobs when the schedules are %s', async (_name, prepare, expectedWarning) => {
    prepare()
    scheduler().start()
    await eventually(() => expect(current().troubles[0]).toMatch(expectedWarning))
    expect(current().asked).toBe(0)
  })

  it('runs no jobs on a host without a cluster', async () => {
    rmSync(file(DROVER_LAYOUT.claim))
    schedules()
    scheduler().start()
    await fakeHostAt(current().root).pause(50)
    expect(current()).toMatchObject({ asked: 0, fired: [], troubles: [] })
  })

  it('the scheduler resets a last run time that is years in the future to now, and runs no job', async () => {
    schedules()
    await writeLastRunTimes(fakeHostAt(current().root), { six: Date.parse('2038-01-19T00:00:00Z') })
    scheduler().start()
    await eventually(() =>
      expect(readFileSync(file(DROVER_LAYOUT.fired), 'utf8')).toContain(String(at('21T13:00'))),
    )
    expect(current().fired).toEqual([])
  })

  it('after a scheduled snapshot, the newest consistent snapshots are kept and older ones are pruned', async () => {
    schedules()
    await writeLastRunTimes(fakeHostAt(current().root), { six: at('21T12:00') })
    scheduler().start()
    for (const name of [
      'six-20261120t0000z',
      'six-20261120t1200z',
      'six-20261121t0000z',
      'six-20261121t1200z',
      'manual',
    ])
      putSnapshot(name, name === 'six-20261121t0000z' ? 'degraded' : 'consistent')
    const made: OrderReport = {
      order: OrderIdSchema.parse('sched-six-20261121t1200z'),
      attempt: 1,
      state: 'done',
      result: {},
      recovered: false,
      elapsedMs: 1,
    }
    scheduler().onOrderEnded({
      ...made,
      state: 'failed',
      code: 'step.space',
      message: '',
      evidence: '',
      undone: 'undone',
    })
    scheduler().onOrderEnded(made)
    await eventually(() => expect(current().fired).toEqual(['prune six 11-20T00:00']))
  })
  it('the scheduler cleans up old automatic snapshots after a successful step, but not after a cleanup', async () => {
    for (const name of ['before-v1.35.1-k3s1-1', 'restored-2', 'restored-3', 'restored-4']) putSnapshot(name)
    const order: OrderReport = {
      order: OrderIdSchema.parse('ord-aaaaaaaaaaaaaaaa'),
      attempt: 1,
      state: 'done',
      result: {},
      recovered: false,
      elapsedMs: 1,
    }
    scheduler().onOrderEnded({
      ...order,
      state: 'failed',
      code: 'step.space',
      message: '',
      evidence: '',
      undone: 'undone',
    })
    scheduler().onOrderEnded({ ...order, order: OrderIdSchema.parse('tidy-kept-20261121t1259z') })
    await fakeHostAt(current().root).pause(50)
    expect(current().fired).toEqual([])
    scheduler().onOrderEnded(order)
    await eventually(() => expect(current().fired).toEqual(['tidy kept 11-21T13:00']))
    rmSync(file(DROVER_LAYOUT.claim))
    scheduler().onOrderEnded(order)
    await fakeHostAt(current().root).pause(50)
    expect([current().fired.length, current().troubles]).toEqual([1, []])
  })
})
