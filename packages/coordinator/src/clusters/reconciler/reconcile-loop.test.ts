import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { type Round, formatMessage } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { createReconcileLoop } from './reconcile-loop.ts'

const STARTED = { startedAt: 0, now: () => 0 }

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it('polls idle clusters every 15 s and busy ones every 5 s, spread over the interval', async () => {
  const names = Array.from({ length: 120 }, (_, index) => `site-${String(index)}`)
  const clusters = new Map(names.map((name) => [name, {}]))
  const runs = new Map(names.slice(0, 20).map((name) => [name, { endedAt: null }]))
  const requests = new Map(names.slice(20, 40).map((cluster) => [cluster, { cluster }]))
  const seen: number[] = []
  const withLock = (): Promise<void> => {
    seen.push(Date.now())
    return Promise.resolve()
  }
  const loop = createReconcileLoop(
    () =>
      ({
        state: { clusters, runs, requests, hosts: new Map(), features: new Map() },
        withLock,
        ...STARTED,
      }) as unknown as Context,
  )
  await vi.advanceTimersByTimeAsync(30_100)
  await loop.stop()
  expect(seen).toHaveLength(40 * 6 + 80 * 2)
  expect(
    Math.max(...[...Map.groupBy(seen, (at) => at).values()].map(({ length }) => length)),
  ).toBeLessThanOrEqual(4)
})

it('shows a planning failure in the status, and logs it only when the reason changes', async () => {
  const plans = new Map<string, Round>()
  const logged: unknown[] = []
  const reasons = ['no members', 'no members', 'no CA']
  const withLock = (): Promise<void> => Promise.reject(new Error(reasons.shift() ?? 'no CA'))
  const log = { error: (fields: unknown) => void logged.push(fields) }
  const state = { clusters: new Map([['home', {}]]), runs: new Map(), requests: new Map(), plans }
  const loop = createReconcileLoop(() => ({ state, withLock, log }) as unknown as Context)
  await vi.advanceTimersByTimeAsync(61_000)
  await loop.stop()
  expect(logged).toHaveLength(2)
  expect(plans.get('home')?.findings.map(({ said: message }) => formatMessage(message))).toEqual([
    "Drover can't plan cluster home: Error: no CA",
  ])
})

it("in a large fleet, few idle clusters wait for the lock, a run doesn't queue behind them, and a late one counts as unchecked", async () => {
  const names = Array.from({ length: 2_000 }, (_, index) => `site-${String(index)}`)
  const plans = new Map<string, Round>(names.map((name) => [name, { actions: [], waits: [], findings: [] }]))
  const runs = new Map<string, { endedAt: null }>()
  const state = {
    clusters: new Map(names.map((name) => [name, {}])),
    runs,
    requests: new Map(),
    plans,
    hosts: new Map(),
    features: new Map(),
  }
  const lock = Promise.withResolvers<void>()
  const withLock = vi.fn<() => Promise<void>>(() => lock.promise)
  const loop = createReconcileLoop(() => ({ state, withLock, ...STARTED }) as unknown as Context)
  loop.wake(null)
  await vi.advanceTimersByTimeAsync(1_000)
  expect([withLock.mock.calls.length, plans.size]).toEqual([2, 2_000])
  runs.set('site-1999', { endedAt: null })
  loop.wake('site-1999')
  await vi.advanceTimersByTimeAsync(5_000)
  expect([withLock.mock.calls.length, plans.size]).toEqual([3, 3])
  runs.clear()
  lock.resolve()
  await vi.advanceTimersByTimeAsync(1_000)
  withLock.mockClear()
  await vi.advanceTimersByTimeAsync(120_000)
  await loop.stop()
  expect(withLock).toHaveBeenCalledTimes(2_000)
})

it.each([
  ['a member has not connected since the start', { onlineAt: 0, now: 1, isBusy: false }, 0],
  ['all members have connected', { onlineAt: 1, now: 1, isBusy: false }, 1],
  ['the time to reconnect is over', { onlineAt: 0, now: 60_000, isBusy: false }, 1],
  ['it has a run', { onlineAt: 0, now: 1, isBusy: true }, 1],
])(
  'after the start of a large fleet, if %s, a cluster is planned as often as needed',
  async (_, { onlineAt, now, isBusy }, passes) => {
    const clusters = new Map(
      Array.from({ length: 100 }, (_unused, at) => [String(at), { resolved: { roles: { host: 'server' } } }]),
    )
    const runs = new Map(isBusy ? [['7', { endedAt: null }]] : [])
    const state = {
      clusters,
      runs,
      requests: new Map(),
      hosts: new Map([['host', {}]]),
      features: new Map(),
      live: new Map([['host', { onlineAt }]]),
    }
    const withLock = vi.fn<() => Promise<void>>(() => Promise.resolve())
    const loop = createReconcileLoop(
      () => ({ state, withLock, startedAt: 0, now: () => now }) as unknown as Context,
    )
    loop.wake('7')
    await vi.advanceTimersByTimeAsync(100)
    await loop.stop()
    expect(withLock).toHaveBeenCalledTimes(passes)
  },
)

it.each([
  [10, 40],
  [500, 5],
])('passes that take %i ms of CPU time run %i times in 10 s of constant wake-ups', async (cpuMs, passes) => {
  const cpuUsage = vi.spyOn(process, 'cpuUsage').mockReturnValue({ user: cpuMs * 1000, system: 0 })
  onTestFinished(() => cpuUsage.mockRestore())
  const runs = new Map([['home', { endedAt: null }]])
  const state = { clusters: new Map([['home', {}]]), runs, requests: new Map(), plans: new Map() }
  const withLock = vi.fn<(work: () => Promise<void>) => Promise<void>>((work) =>
    work().catch(() => undefined),
  )
  const loop = createReconcileLoop(() => ({ state, withLock }) as unknown as Context)
  for (let at = 0; at < 9_950; at += 50) {
    loop.wake('home')
    await vi.advanceTimersByTimeAsync(50)
  }
  await loop.stop()
  expect(withLock).toHaveBeenCalledTimes(passes)
})
