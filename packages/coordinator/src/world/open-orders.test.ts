import { afterEach, beforeEach, expect, it } from 'vitest'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { createTestClock } from '@drover/test/kit/coordinator/clock.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { driveUntil, enrolSite, runState, type Site, SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { storeTold } from '../store-told.ts'
import { openOrders } from './world.ts'

const world = {} as { coordinator: TestCoordinator; site: Site; admin: string }
beforeEach(async () => {
  world.coordinator = await startTestCoordinator()
  world.site = await enrolSite(world.coordinator)
  world.admin = await world.coordinator.token('admin')
})
afterEach(() => world.coordinator.remove())

const ask = (line: Parameters<typeof call>[1], body?: object): Promise<TestAnswer> =>
  call(world.coordinator, line, { token: world.admin, ...(body === undefined ? {} : { body }) })
const approve = ({ json }: TestAnswer): Promise<TestAnswer> =>
  ask(`POST /api/v1/forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
const isThere = (): boolean => world.coordinator.context.world.clusters.has('home')

it("a removed host's orders don't count as open after a restart, where they would block a new cluster with that name", async () => {
  await approve(await ask('POST /api/v1/clusters/home/forecast', { spec: SMALL }))
  await driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === 'done' })
  await approve(await ask('POST /api/v1/clusters/home/deletion', { confirm: 'home' }))
  await driveUntil(world.coordinator, world.site, { until: () => !isThere() })
  for (const host of world.site.hosts)
    expect((await ask(`DELETE /api/v1/hosts/${host.name}`)).status).toBe(200)
  await world.coordinator.stop()
  const { root, clock } = world.coordinator
  world.coordinator = await startTestCoordinator({ root, clock })
  expect(world.coordinator.context.world.orders.size).toBeGreaterThan(0)
  expect(openOrders(world.coordinator.context.world, 'home')).toEqual([])
})

it("ended orders don't reopen when the clock is set back between two starts", async () => {
  await approve(await ask('POST /api/v1/clusters/home/forecast', { spec: SMALL }))
  await driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === 'done' })
  const { context } = world.coordinator
  await driveUntil(world.coordinator, world.site, {
    until: () => openOrders(context.world, 'home').length === 0,
  })
  await storeTold(context)
  await world.coordinator.stop()
  const { root, clock } = world.coordinator
  const hourBefore = createTestClock(clock.now() - 3_600_000)
  world.coordinator = await startTestCoordinator({ root, clock: hourBefore })
  expect(world.coordinator.context.world.orders.size).toBeGreaterThan(0)
  expect(openOrders(world.coordinator.context.world, 'home')).toEqual([])
})
