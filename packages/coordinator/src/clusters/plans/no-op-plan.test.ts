import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  connectAllHosts,
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'

type Fixture = { coordinator: TestCoordinator; site: ScriptedFleet; admin: string }
const fixture = {} as Fixture
const OTHER = `${SMALL_SPEC}options: { disable: [traefik] }\n`

const createPlan = (spec: string): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', {
    token: fixture.admin,
    body: { spec },
  })
const approve = async ({ json }: TestResponse): Promise<TestResponse> => {
  const run = await callApi(fixture.coordinator, `POST /api/v1/forecasts/${String(json['id'])}/approve`, {
    token: fixture.admin,
    body: { hash: json['hash'] },
  })
  expect(run).toMatchObject({ status: 201 })
  return run
}
const until = (state: string): Promise<void> =>
  advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => runStateOf(fixture.coordinator) === state,
  })
const seconds = async (count: number): Promise<void> => {
  for (let second = 0; second < count; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
}
const sent = (kind: string): number =>
  fixture.site.hosts.flatMap((host) => host.ledger).filter((order) => order.kind === kind).length

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.site = await enrolServerAndWorker(fixture.coordinator)
  fixture.admin = await fixture.coordinator.token('admin')
  await approve(await createPlan(SMALL_SPEC))
  await until('done')
})
afterEach(() => fixture.coordinator.remove())

describe('a plan without steps', () => {
  it('a plan is a no-op when its spec differs from the approved one only in comments', async () => {
    expect((await createPlan(`# a comment\n${SMALL_SPEC}`)).json).toMatchObject({ quiet: true })
  })

  it("a no-op plan isn't shown as pending approval", async () => {
    const pending = async (): Promise<unknown> =>
      (await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })).json[
        'pending'
      ]
    const other = await createPlan(OTHER)
    expect(await pending()).toBe(other.json['id'])
    fixture.coordinator.clock.advance(1)
    await createPlan(SMALL_SPEC)
    expect(await pending()).toBeNull()
  })

  it("neither is a plan with errors, because it can't be approved", async () => {
    const { json } = await createPlan(SMALL_SPEC.replace('10.0.0.0/24', '10.0.0.0/24, pods: 10.99.0.0/16'))
    expect(json['findings']).toContainEqual(expect.objectContaining({ level: 'fatal' }))
    const cluster = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
    expect(cluster.json['pending']).toBeNull()
  })

  it('a plan without steps needs approval while a deletion is pending, and cancels that deletion', async () => {
    for (const host of fixture.site.hosts) await disconnectHost(fixture.coordinator, host)
    await approve(
      await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
        token: fixture.admin,
        body: { confirm: 'home' },
      }),
    )
    await fixture.coordinator.plan()
    const kept = await createPlan(SMALL_SPEC)
    expect(kept.json).toMatchObject({ quiet: false, phases: [{ lines: [] }] })
    await approve(kept)
    await connectAllHosts(fixture.coordinator, fixture.site)
    await seconds(5)
    expect([
      sent('k3s.uninstall'),
      fixture.coordinator.context.state.clusters.has('home'),
      runStateOf(fixture.coordinator),
    ]).toEqual([0, true, 'done'])
    expect((await createPlan(SMALL_SPEC)).json).toMatchObject({ quiet: true })
  })

  it('a cluster deletion needs approval even when there is nothing left to uninstall', async () => {
    for (const host of fixture.site.hosts) await disconnectHost(fixture.coordinator, host)
    const body = { confirm: 'home', without: fixture.site.hosts.map(({ name }) => name) }
    const asked = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
      token: fixture.admin,
      body,
    })
    expect(asked.json).toMatchObject({ quiet: false, phases: [] })
    await approve(asked)
    await fixture.coordinator.plan()
    expect(fixture.coordinator.context.state.clusters.has('home')).toBe(false)
  })

  it('going back to an earlier spec needs approval even when no host has to change', async () => {
    for (const host of fixture.site.hosts) await disconnectHost(fixture.coordinator, host)
    await approve(await createPlan(OTHER))
    await fixture.coordinator.plan()
    const back = await createPlan(SMALL_SPEC)
    expect(back.json).toMatchObject({ quiet: false })
    await approve(back)
    await connectAllHosts(fixture.coordinator, fixture.site)
    await seconds(5)
    expect(fixture.site.hosts[0].facts.config?.text).not.toContain('traefik')
    expect((await createPlan(SMALL_SPEC)).json).toMatchObject({ quiet: true })
  })
})
