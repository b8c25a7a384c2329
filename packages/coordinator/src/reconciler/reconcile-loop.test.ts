import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { type Round, formatMessage } from '@drover/protocol'
import type { Context } from '../context/context.ts'
import { createReconcileLoop } from './reconcile-loop.ts'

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
    () => ({ state: { clusters, runs, requests }, withLock }) as unknown as Context,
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
