import { expect, it, onTestFinished, vi } from 'vitest'
import type { Context } from '../../fleet/context.ts'
import type { HostRow } from '../../store/hosts.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { startRefreshLoop } from './refresh-loop.ts'

const begin = (onRefresh: () => void = () => undefined) => {
  const state = emptyFleetState()
  const listeners = new Set<(event: object) => void>()
  const refreshes: string[] = []
  const errors: unknown[] = []
  const marked: string[] = []
  const listen = (listener: (event: object) => void) => (
    listeners.add(listener),
    () => listeners.delete(listener)
  )
  const log = { error: (options: unknown) => errors.push(options) }
  const stop = startRefreshLoop(
    { state, listen, log } as unknown as Context,
    (scope) => {
      refreshes.push(scope)
      onRefresh()
      return Promise.resolve({ seq: 0 })
    },
    (cluster) => marked.push(cluster),
  )
  onTestFinished(stop)
  const touch = (...ids: string[]): void =>
    applyChanges(state, { hosts: ids.map((id) => ({ id }) as HostRow) })
  return { state, listeners, refreshes, marked, errors, touch, stop }
}

it('the overview loop refreshes everything first, then only changed hosts, and unsubscribes on stop', async () => {
  const { state, listeners, refreshes, touch, stop } = begin()
  await expect.poll(() => refreshes[0]).toBe('all')
  touch('one', 'two', 'one')
  await expect.poll(() => refreshes).toContain('changed')
  stop()
  expect([state.hostWatchers.size, listeners.size]).toEqual([0, 0])
})

it('an event refreshes only its cluster, unless it is about the coordinator itself', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const { listeners, refreshes, marked } = begin()
  const emit = async (event: object, count: number): Promise<void> => {
    for (const listener of listeners) listener({ cluster: null, host: null, ...event })
    await vi.waitUntil(() => refreshes.length >= count, { interval: 1 })
  }
  await emit({}, 1)
  await emit({ cluster: 'home' }, 2)
  await emit({ host: 'one' }, 3)
  await emit({}, 4)
  expect([refreshes, marked]).toEqual([['all', 'changed', 'changed', 'all'], ['home']])
})

it('the overview loop retries with a full refresh after a refresh fails', async () => {
  const { errors } = begin(() => {
    throw new Error('no database')
  })
  await expect.poll(() => errors.length, { timeout: 30_000 }).toBeGreaterThan(1)
})
