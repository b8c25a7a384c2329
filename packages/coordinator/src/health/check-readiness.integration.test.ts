import { type HealthResult, ROUTES } from '@drover/protocol'
import { enrolThreeServersAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { failing, useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { awaitedChecksOf } from '../hosts/queries/request-reports.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const { api, host, pass, roots } = useHealth(fixture)

const STARTING: HealthResult = { status: 'unknown', reason: 'ComponentStarting', subject: 'coredns' }
const DNS = { dns: failing('DNSNotAnswering') }

const obstacle = async (): Promise<string | undefined> => {
  const { json } = await api('GET /api/v1/clusters/home/readiness')
  return ROUTES['condition.readiness'].response.parse(json).obstacle?.reason
}
const countChecks = (name: string): number =>
  fixture.coordinator.hub.sent.get(host(name).id)?.filter(({ t }) => t === 'check-health').length ?? 0

beforeEach(async () => {
  Object.assign(fixture.coordinator.context, { hostWaitTimeoutMs: 0 })
  await fixture.approve(await fixture.forecast(SMALL_SPEC))
  await fixture.until('done')
})

it('a fault that the status still blames on the run is an obstacle, until it is muted', async () => {
  host('node-1').health = { ...DNS, components: failing('PodSandboxFailing', 'coredns') }
  await pass()
  expect((await roots()).map(({ reason }) => reason)).not.toContain('PodSandboxFailing')
  expect(await obstacle()).toBe('PodSandboxFailing')
  await api('PUT /api/v1/clusters/home/conditions/ComponentsAvailable/mute', { reason: 'known' })
  expect(await obstacle()).toBeUndefined()
})

it('the Nodes come first, then the components, then DNS on every host', async () => {
  const seen = []
  for (const [server, agent] of [
    [{ ...DNS, components: STARTING }, { node: failing('NodeNotReady') }],
    [{ ...DNS, components: STARTING }, DNS],
    [{}, DNS],
    [{}, { boot: failing('K3sDisabled') }],
  ]) {
    host('node-1').health = server
    host('node-2').health = agent
    await pass()
    // What was an effect gets a minute to recover.
    await pass(61)
    seen.push(await obstacle())
  }
  expect(seen).toEqual(['NodeNotReady', 'ComponentStarting', 'DNSNotAnswering', undefined])
})

it('a host that lacks something is asked to check again, and a server before the cluster is called ready', async () => {
  const askedBy = async (health: typeof DNS | null): Promise<readonly string[]> => {
    host('node-2').health = health
    await pass()
    const before = ['node-1', 'node-2'].map((name) => ({ name, count: countChecks(name) }))
    await obstacle()
    return before.filter(({ name, count }) => countChecks(name) > count).map(({ name }) => name)
  }
  expect([await askedBy(DNS), await askedBy(null)]).toEqual([['node-2'], ['node-1']])
})

it('a host that has answered gets a pause before it is asked again', async () => {
  host('node-2').health = DNS
  await pass()
  const countAfter = async (ms: number): Promise<number> => {
    awaitedChecksOf(fixture.coordinator.context.state).clear()
    fixture.coordinator.clock.advance(ms)
    await obstacle()
    return countChecks('node-2')
  }
  const first = await countAfter(0)
  expect([await countAfter(1000), await countAfter(2000)]).toEqual([first, first + 1])
})

it("an unreachable agent is no obstacle, but a cluster without a reachable server isn't ready", async () => {
  await disconnectHost(fixture.coordinator, host('node-2'))
  await pass(200)
  expect(await obstacle()).toBeUndefined()
  await disconnectHost(fixture.coordinator, host('node-1'))
  await pass(200)
  expect(await obstacle()).toBe('HostUnreachable')
})
