import { ROUTES } from '@drover/protocol'
import { disconnectHost, reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useHealth, failing } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { beforeEach, expect, it, vi } from 'vitest'
import { currentHealth } from '../cluster-health.ts'
import { overviewFeedOf } from '../overview/feed.ts'
import { renderMetrics, updateMetrics } from '../metrics/metrics-text.ts'
import { networkChecksOf } from '../../hosts/queries/network-checks.ts'
import { etcdDefragsOf } from '../../clusters/etcd/defrag-state.ts'

const fixture = useSite()
const health = useHealth(fixture)

const evaluate = async () => {
  const [current] = await currentHealth(fixture.coordinator.context, ['home'])
  if (current === undefined) throw new Error('no cluster')
  return current
}

const heartbeat = async (offsetMs: number): Promise<void> => {
  const { handlers, hub, clock } = fixture.coordinator
  const session = hub.session(fixture.site.hosts[1].id)
  const body = { uptimeS: 1, wallTime: clock.wallTime() + offsetMs, openOrders: 0 }
  if (session !== undefined) await handlers.heartbeat(session, body, { id: 'h', waitedMs: 0 })
}

beforeEach(async () => {
  await fixture.startRun()
  await fixture.until('done')
  vi.spyOn(fixture.coordinator.context.state.clusters, 'size', 'get').mockReturnValue(2_000)
  await health.pass(200)
})

it('in a large fleet, reports that change nothing cause one evaluation in two minutes', async () => {
  const results = new Set<unknown>()
  for (let count = 0; count < 5; count += 1) {
    await heartbeat(count * 7)
    await health.pass(30)
    results.add(await evaluate())
  }
  expect([results.size, (await evaluate()).isHealthy]).toEqual([2, true])
})

it('the list of a large fleet equals the uncached view, with the times of the latest reports', async () => {
  await health.pass(30)
  const listed = ROUTES['cluster.list'].response.parse((await health.api('GET /api/v1/clusters')).json)
  expect(listed).toEqual([(await health.api('GET /api/v1/clusters/home')).json])
  expect(listed[0]?.members[0]?.seenAt).toBe(fixture.coordinator.clock.now())
})

const report = (): Promise<void> =>
  reportFacts(fixture.coordinator, fixture.site.hosts[0], fixture.site.nodes)

it.each<[string, () => unknown]>([
  ['a host disconnects', () => disconnectHost(fixture.coordinator, fixture.site.hosts[1])],
  ['reports stop', () => fixture.coordinator.clock.advance(45_001)],
  ['a clock is off', () => heartbeat(-30_000)],
  ['a check fails', () => ((fixture.site.hosts[0].health = { disk: failing('DiskFull') }), report())],
  [
    'a Node is not Ready',
    () => (Object.assign(Object.values(fixture.site.nodes)[1] ?? {}, { ready: false }), report()),
  ],
])('in a large fleet, a cluster is unhealthy as soon as %s', async (_fault, cause) => {
  expect((await evaluate()).isHealthy).toBe(true)
  await cause()
  expect((await evaluate()).isHealthy).toBe(false)
  expect(await health.roots()).not.toEqual([])
})

it('in a large fleet, a plan shows as pending as soon as it is made, until it is approved', async () => {
  const pending = async () =>
    ROUTES['cluster.list'].response.parse((await health.api('GET /api/v1/clusters')).json)[0]?.pending
  expect(await pending()).toBeNull()
  const plan = await fixture.forecast(SMALL_SPEC.replace('snapshots: false', 'snapshots: { keep: 3 }'))
  expect(await pending()).toBe(plan.json['id'])
  await fixture.approve(plan)
  expect(await pending()).toBeNull()
})

/** Runs a full refresh that takes half a second. */
const refreshSlowly = async () => {
  const { context, clock } = fixture.coordinator
  const { plans } = context.state
  const get = plans.get.bind(plans)
  vi.spyOn(plans, 'get').mockImplementationOnce((name) => (clock.advance(500), get(name)))
  await overviewFeedOf(context).current()
  return overviewFeedOf(context)
}

const unhealthy = async () =>
  ROUTES['cluster.list'].response.parse((await health.api('GET /api/v1/clusters?health=unhealthy')).json)

it('in a large fleet, reading the overview or a filtered list evaluates only the clusters that changed', async () => {
  const feed = await refreshSlowly()
  const checks = vi.spyOn(etcdDefragsOf(fixture.coordinator.context.state), 'get')
  await report()
  await feed.latest()
  await report()
  checks.mockClear()
  expect([await unhealthy(), (await feed.latest()).clusters[0]?.conditions]).toEqual([[], []])
  expect(checks).not.toHaveBeenCalled()
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  expect((await unhealthy()).map(({ name }) => name)).toEqual(['home'])
  expect((await feed.latest()).hosts.filter(({ silentSince }) => silentSince !== null)).toHaveLength(1)
})

it('in a large fleet, reports that stop show after 20 times as long as the last full refresh took', async () => {
  const { clock } = fixture.coordinator
  clock.advance(40_000)
  const feed = await refreshSlowly()
  clock.advance(9_999)
  expect((await feed.current()).clusters[0]?.conditions).toEqual([])
  clock.advance(1)
  expect((await feed.current()).clusters[0]?.conditions).not.toEqual([])
})

it("in a large fleet, a steady cluster's metrics are measured ahead of a scrape, until it has a fault", async () => {
  const { context, clock } = fixture.coordinator
  const read = async () => String(await renderMetrics(context))
  expect(await read()).toContain('drover_cluster_healthy{cluster="home"} 1\n')
  const measured = vi.spyOn(networkChecksOf(context.state), 'get')
  await health.pass(130)
  await overviewFeedOf(context).current()
  await updateMetrics(context)
  measured.mockClear()
  clock.advance(1_000)
  await read()
  expect(measured).not.toHaveBeenCalled()
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  expect(await read()).toContain('drover_cluster_healthy{cluster="home"} 0\n')
})
