import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { createMonotonicClock } from './clock.ts'
import { runWithRestarts } from '../app/startup/restart-on-change.ts'

const HOUR_MS = 3_600_000
const fixture = {} as { coordinator: TestCoordinator; token: string }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.token = await fixture.coordinator.token('admin')
})
afterEach(() => fixture.coordinator.remove())

const apiRequest = async (line: Parameters<typeof callApi>[1], body?: object) =>
  (
    await callApi(fixture.coordinator, line, {
      token: fixture.token,
      ...(body === undefined ? {} : { body }),
    })
  ).json

it('the monotonic clock ignores changes to the system clock', () => {
  const machine = { wall: 1_000_000, ticks: 5.5 }
  const now = createMonotonicClock({ wallTime: () => machine.wall, monotonic: () => machine.ticks })
  const seen = [0, -HOUR_MS, HOUR_MS, 56 * 365 * 24 * HOUR_MS].map((set) => {
    Object.assign(machine, { wall: machine.wall + set, ticks: machine.ticks + 10 })
    return now()
  })
  expect(seen).toEqual([1_000_010, 1_000_020, 1_000_030, 1_000_040])
})

describe.each([-HOUR_MS, HOUR_MS])('when the system clock jumps by %i ms during a run', (by) => {
  it('a run finishes despite a system clock jump, while token expiry follows the new time', async () => {
    const { coordinator } = fixture
    const site = await enrolServerAndWorker(coordinator)
    const { id, hash } = await apiRequest('POST /api/v1/clusters/home/forecast', { spec: SMALL_SPEC })
    await apiRequest(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
    await advanceSecondsUntil(coordinator, site, {
      until: () => site.hosts.some(({ ledger }) => ledger.length > 1),
    })
    const short = await coordinator.token('viewer', { expiresAt: coordinator.clock.now() + HOUR_MS / 2 })
    coordinator.clock.set(by)
    await advanceSecondsUntil(coordinator, site, { until: () => runStateOf(coordinator) === 'done' })
    expect((await callApi(coordinator, 'GET /api/v1/hosts', { token: short })).status).toBe(
      by > 0 ? 401 : 200,
    )
  })
})

it('loads no future timestamps after a restart with the system clock set back', async () => {
  const { coordinator } = fixture
  const site = await enrolServerAndWorker(coordinator)
  await advanceSecondsUntil(coordinator, site, {
    until: () => site.hosts.every(({ ledger }) => ledger.length === 0),
  })
  const { root, clock, stop } = coordinator
  await stop()
  clock.advance(-HOUR_MS)
  fixture.coordinator = await startTestCoordinator({ root, clock })
  for (const { facts, inventory } of fixture.coordinator.context.state.hosts.values())
    for (const at of [facts?.seenAt ?? 0, ...Object.values(inventory.seenAt)])
      expect(at).toBeLessThanOrEqual(clock.now())
})

it('restarts an idle coordinator after the system clock was changed', async () => {
  const { context, clock } = fixture.coordinator
  const done: string[] = []
  const begin = async () => {
    done.push('start')
    return { context, stop: async () => void done.push('stop') }
  }
  const following = await runWithRestarts({ begin, failed: () => undefined })
  await following.check()
  expect(done).toEqual(['start'])
  clock.set(-HOUR_MS)
  await following.check()
  expect(done).toEqual(['start', 'stop', 'start'])
  await following.stop()
  expect(done).toEqual(['start', 'stop', 'start', 'stop'])
})
