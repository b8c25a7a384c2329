import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

const fixture = {} as { coordinator: TestCoordinator; site: ScriptedFleet; operator: string }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.operator = await fixture.coordinator.token('operator')
  fixture.site = await enrolServerAndWorker(fixture.coordinator)
})
afterEach(() => fixture.coordinator.remove())

const refreshCounts = (): number[] =>
  fixture.site.hosts.map(
    ({ id }) =>
      (fixture.coordinator.hub.sent.get(id) ?? []).filter(({ t }) => t === 'inventory.refresh').length,
  )
const plan = (query = ''): ReturnType<typeof callApi> =>
  callApi(fixture.coordinator, `POST /api/v1/clusters/home/forecast${query}`, {
    token: fixture.operator,
    body: { spec: SMALL_SPEC },
  })
const answerWhenAsked = async (port: string): Promise<void> => {
  const { coordinator, site } = fixture
  while (refreshCounts().some((times) => times === 0))
    await new Promise((resolve) => void setTimeout(resolve, 5))
  coordinator.clock.advance(500)
  for (const { id } of site.hosts) {
    const session = coordinator.hub.session(id)
    const state = coordinator.context.state.hosts.get(id)?.inventory.sections.state
    if (session === undefined || state === undefined) throw new Error('the host is not there')
    await coordinator.handlers.inventory(
      session,
      { ageMs: { state: 0 }, sections: { state: { ...state, usedPorts: [port] } } },
      { id: 'i', waitedMs: 0 },
    )
  }
}

it('plans with a freshly requested inventory instead of the stored one', async () => {
  fixture.coordinator.clock.advance(30_000)
  const [answer] = await Promise.all([plan(), answerWhenAsked('tcp/6443 (other)')])
  expect(answer.text).toContain('tcp/6443 (other)')
  expect(refreshCounts()).toEqual([1, 1])
})

it('requests no second inventory from hosts that the caller has just enrolled', async () => {
  fixture.coordinator.clock.advance(2000)
  expect([(await plan('?justEnrolled=yes')).status, refreshCounts()]).toEqual([201, [0, 0]])
})

it('requests no inventory from a host that just reported or already runs k3s', async () => {
  expect((await plan()).status).toBe(201)
  expect(refreshCounts()).toEqual([0, 0])
  const fullPlan = (await plan()).json
  await callApi(fixture.coordinator, `POST /api/v1/forecasts/${String(fullPlan['id'])}/approve`, {
    token: fixture.operator,
    body: { hash: fullPlan['hash'] },
  })
  await advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => runStateOf(fixture.coordinator) === 'done',
  })
  fixture.coordinator.clock.advance(30_000)
  await plan()
  expect(refreshCounts()).toEqual([0, 0])
})

it('plans without waiting for offline hosts', async () => {
  await disconnectHost(fixture.coordinator, fixture.site.hosts[0])
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  fixture.coordinator.clock.advance(30_000)
  expect((await plan()).status).toBe(201)
  expect(refreshCounts()).toEqual([0, 0])
})

it('asks a member whose k3s is down for new facts, because it may just have been repaired by hand', async () => {
  const { coordinator, site, operator: token } = fixture
  const { id, hash } = (await plan()).json
  await callApi(coordinator, `POST /api/v1/forecasts/${String(id)}/approve`, { token, body: { hash } })
  await advanceSecondsUntil(coordinator, site, { until: () => runStateOf(coordinator) === 'done' })
  const [, worker] = site.hosts
  worker.facts = { ...worker.facts, k3s: { ...worker.facts.k3s, state: 'failed' } }
  await reportFacts(coordinator, worker, {})
  coordinator.clock.advance(1000)
  await plan()
  expect(site.hosts.map((host) => coordinator.hub.sent.get(host.id).at(-1).t === 'observe')).toEqual([
    false,
    true,
  ])
})

describe('three servers and an agent', () => {
  const large = useSite(enrolThreeServersAndWorker)

  it("once a server's k3s is down, asks all servers for new facts, because they may have stopped with it", async () => {
    const { coordinator, site } = large
    await large.approve(await large.forecast(LARGE_SPEC))
    await large.until('done')
    const [server] = site.hosts
    server.facts = { ...server.facts, k3s: { ...server.facts.k3s, state: 'stopped' } }
    for (const host of site.hosts) await reportFacts(coordinator, host, site.nodes)
    coordinator.clock.advance(1000)
    const countRequests = () =>
      site.hosts.map(({ id }) => coordinator.hub.sent.get(id).filter(({ t }) => t === 'observe').length)
    const before = countRequests()
    await large.forecast(LARGE_SPEC)
    expect(countRequests().map((count, at) => count - before[at])).toEqual([1, 0, 1, 1])
  })
})
