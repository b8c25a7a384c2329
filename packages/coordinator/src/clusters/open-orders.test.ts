import { afterEach, beforeEach, expect, it } from 'vitest'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { createTestClock } from '@drover/test/kit/coordinator/clock.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { flushHostReports } from '../fleet/host-reports.ts'
import { openOrders } from './open-orders.ts'

const fixture = {} as { coordinator: TestCoordinator; site: ScriptedFleet; admin: string }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.site = await enrolServerAndWorker(fixture.coordinator)
  fixture.admin = await fixture.coordinator.token('admin')
})
afterEach(() => fixture.coordinator.remove())

const apiRequest = (line: Parameters<typeof callApi>[1], body?: object): Promise<TestResponse> =>
  callApi(fixture.coordinator, line, { token: fixture.admin, ...(body === undefined ? {} : { body }) })
const approve = ({ json }: TestResponse): Promise<TestResponse> =>
  apiRequest(`POST /api/v1/forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
const clusterExists = (): boolean => fixture.coordinator.context.state.clusters.has('home')

it("after a restart, a removed host's steps don't count as open and so can't block a new cluster", async () => {
  await approve(await apiRequest('POST /api/v1/clusters/home/forecast', { spec: SMALL_SPEC }))
  await advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => runStateOf(fixture.coordinator) === 'done',
  })
  await approve(await apiRequest('POST /api/v1/clusters/home/deletion', { confirm: 'home' }))
  await advanceSecondsUntil(fixture.coordinator, fixture.site, { until: () => !clusterExists() })
  for (const host of fixture.site.hosts)
    expect((await apiRequest(`DELETE /api/v1/hosts/${host.name}`)).status).toBe(200)
  await fixture.coordinator.stop()
  const { root, clock } = fixture.coordinator
  fixture.coordinator = await startTestCoordinator({ root, clock })
  expect(fixture.coordinator.context.state.orders.size).toBeGreaterThan(0)
  expect(openOrders(fixture.coordinator.context.state, 'home')).toEqual([])
})

it("finished steps don't count as open again when the clock is set back between two starts", async () => {
  await approve(await apiRequest('POST /api/v1/clusters/home/forecast', { spec: SMALL_SPEC }))
  await advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => runStateOf(fixture.coordinator) === 'done',
  })
  const { context } = fixture.coordinator
  await advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => openOrders(context.state, 'home').length === 0,
  })
  await flushHostReports(context)
  await fixture.coordinator.stop()
  const { root, clock } = fixture.coordinator
  const hourBefore = createTestClock(clock.now() - 3_600_000)
  fixture.coordinator = await startTestCoordinator({ root, clock: hourBefore })
  expect(fixture.coordinator.context.state.orders.size).toBeGreaterThan(0)
  expect(openOrders(fixture.coordinator.context.state, 'home')).toEqual([])
})

it("the finished steps of a former member that has died before its next report don't count as open", async () => {
  const { coordinator, site } = fixture
  await approve(await apiRequest('POST /api/v1/clusters/home/forecast', { spec: SMALL_SPEC }))
  await advanceSecondsUntil(coordinator, site, { until: () => runStateOf(coordinator) === 'done' })
  await approve(await apiRequest('POST /api/v1/clusters/home/deletion', { confirm: 'home' }))
  await advanceSecondsUntil(coordinator, site, { until: () => !clusterExists() })
  // The database has the results, and none of the reports that followed them.
  await coordinator.stop()
  fixture.coordinator = await startTestCoordinator({ root: coordinator.root, clock: coordinator.clock })
  const { state } = fixture.coordinator.context
  for (const host of state.hosts.values()) Object.assign(host, { facts: null })
  expect([state.orders.size > 0, openOrders(state, 'home')]).toEqual([true, []])
})
