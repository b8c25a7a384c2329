import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { driveUntil, enrolSite, runState, SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { createSteadyClock } from './clock.ts'
import { followClock } from './follow-clock.ts'

const HOUR = 3_600_000
const held = {} as { coordinator: TestCoordinator; token: string }
beforeEach(async () => {
  held.coordinator = await startTestCoordinator()
  held.token = await held.coordinator.token('admin')
})
afterEach(() => held.coordinator.remove())

const ask = async (line: Parameters<typeof call>[1], body?: object) =>
  (await call(held.coordinator, line, { token: held.token, ...(body === undefined ? {} : { body }) })).json

it('the monotonic clock ignores changes to the system clock', () => {
  const machine = { wall: 1_000_000, ticks: 5.5 }
  const now = createSteadyClock({ wallTime: () => machine.wall, monotonic: () => machine.ticks })
  const seen = [0, -HOUR, HOUR, 56 * 365 * 24 * HOUR].map((set) => {
    Object.assign(machine, { wall: machine.wall + set, ticks: machine.ticks + 10 })
    return now()
  })
  expect(seen).toEqual([1_000_010, 1_000_020, 1_000_030, 1_000_040])
})

describe.each([-HOUR, HOUR])('when the system clock jumps by %i ms during a run', (by) => {
  it("the run finishes, and only expiry times such as a token's follow the new time", async () => {
    const { coordinator } = held
    const site = await enrolSite(coordinator)
    const { id, hash } = await ask('POST /api/v1/clusters/home/forecast', { spec: SMALL })
    await ask(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
    await driveUntil(coordinator, site, { until: () => site.hosts.some(({ ledger }) => ledger.length > 1) })
    const short = await coordinator.token('viewer', { expiresAt: coordinator.clock.now() + HOUR / 2 })
    coordinator.clock.set(by)
    await driveUntil(coordinator, site, { until: () => runState(coordinator) === 'done' })
    expect((await call(coordinator, 'GET /api/v1/hosts', { token: short })).status).toBe(by > 0 ? 401 : 200)
  })
})

it('loads no future timestamps after a restart with the system clock set back', async () => {
  const { coordinator } = held
  const site = await enrolSite(coordinator)
  await driveUntil(coordinator, site, { until: () => site.hosts.every(({ ledger }) => ledger.length === 0) })
  const { root, clock, stop } = coordinator
  await stop()
  clock.advance(-HOUR)
  held.coordinator = await startTestCoordinator({ root, clock })
  for (const { facts, inventory } of held.coordinator.context.world.hosts.values())
    for (const at of [facts?.seenAt ?? 0, ...Object.values(inventory.seenAt)])
      expect(at).toBeLessThanOrEqual(clock.now())
})

it('restarts an idle coordinator after the system clock was changed', async () => {
  const { context, clock } = held.coordinator
  const done: string[] = []
  const begin = async () => {
    done.push('start')
    return { context, stop: async () => void done.push('stop') }
  }
  const following = await followClock({ begin, failed: () => undefined })
  await following.look()
  expect(done).toEqual(['start'])
  clock.set(-HOUR)
  await following.look()
  expect(done).toEqual(['start', 'stop', 'start'])
  await following.stop()
  expect(done).toEqual(['start', 'stop', 'start', 'stop'])
})
