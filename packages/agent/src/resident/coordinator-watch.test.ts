import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { LinkState } from '../link/index.ts'
import { NOT_DUE, startCoordinatorWatch, type WatchAlert } from './coordinator-watch.ts'

const OPEN = { kind: 'open' } as LinkState
const LOST = { kind: 'waiting', cause: { code: 'timeout' } } as LinkState
const REFUSED = { kind: 'waiting', cause: { code: 'refused' } } as LinkState
const WATCH = {
  url: 'https://10.0.0.11:8443',
  afterMs: 180_000,
  channels: ['phone', 'chat'].map((name) => ({ name, sealed: 'AA' })),
}

const site = { folder: '', sent: [] as WatchAlert[], failing: [] as string[], isUrgent: false }
const start = () => {
  vi.clearAllTimers()
  return startCoordinatorWatch({
    file: `${site.folder}/watch.json`,
    send: async (alert) => {
      if (alert.isEarly === true && !site.isUrgent) return NOT_DUE
      return site.failing.includes(alert.channel.name) ? 'it answered 503' : (site.sent.push(alert), null)
    },
    log: () => undefined,
  })
}
const startAndLoseCoordinator = () => {
  const watch = start()
  watch.onLink(OPEN)
  watch.renew(WATCH)
  watch.onLink(LOST)
  return watch
}
const after = async (seconds: number): Promise<string[]> => {
  await vi.advanceTimersByTimeAsync(seconds * 1000)
  return site.sent.map(({ type, channel }) => `${type} ${channel.name}`)
}

beforeEach(() => {
  vi.useFakeTimers()
  Object.assign(site, {
    folder: mkdtempSync(`${tmpdir()}/drover-watch-`),
    sent: [],
    failing: [],
    isUrgent: false,
  })
})
afterEach(() => {
  vi.useRealTimers()
  rmSync(site.folder, { recursive: true })
})

it('a lost coordinator causes one alert for each channel and one resolution, also across a restart', async () => {
  startAndLoseCoordinator()
  expect(await after(179)).toEqual([])
  expect(await after(2)).toEqual(['begun phone', 'begun chat'])
  const restarted = start()
  expect(await after(3600)).toHaveLength(2)
  restarted.onLink(OPEN)
  // This host now runs the coordinator, so it no longer watches it.
  restarted.renew({ ...WATCH, channels: [] })
  expect((await after(3600)).slice(2)).toEqual(['over phone', 'over chat'])
  expect([
    new Set(site.sent.map(({ cause }) => cause)).size,
    existsSync(`${site.folder}/watch.json`),
  ]).toEqual([1, false])
})

it('damage brings the alert forward, and it is still sent only once', async () => {
  startAndLoseCoordinator()
  expect(await after(70)).toEqual([])
  site.isUrgent = true
  expect(await after(25)).toEqual(['begun phone', 'begun chat'])
  expect(await after(3600)).toHaveLength(2)
})

it('a short outage raises nothing, and an announced reboot gets its longer limit', async () => {
  const watch = startAndLoseCoordinator()
  await after(170)
  watch.onLink(OPEN)
  await after(15)
  watch.renew({ ...WATCH, afterMs: 600_000 })
  site.isUrgent = true
  watch.onLink(LOST)
  expect(await after(599)).toEqual([])
  expect(await after(2)).toHaveLength(2)
})

it('a failed delivery is retried, and a channel that never got the alert gets no resolution', async () => {
  site.failing = ['phone', 'chat']
  const watch = startAndLoseCoordinator()
  await after(200)
  site.failing = ['chat']
  expect(await after(600)).toEqual(['begun phone'])
  site.failing = ['phone']
  watch.onLink(OPEN)
  await after(1)
  site.failing = []
  expect(await after(3600)).toEqual(['begun phone', 'over phone'])
})

it.each([
  ['has chosen another host', OPEN],
  ['has removed this host', REFUSED],
])('a host forgets its channels if the coordinator answers and %s', async (_what, state) => {
  const watch = startAndLoseCoordinator()
  watch.onLink(state)
  await after(181)
  watch.onLink(LOST)
  expect([await after(3600), existsSync(`${site.folder}/watch.json`)]).toEqual([[], false])
})
