import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import {
  advanceSecondsUntil,
  runStateOf,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'

const fixture = useSite()
const { approve, startRun, forecast: plan, ledger, until } = fixture
const BRING_UP = [
  'node-1 binary.install',
  'node-1 k3s.config',
  'node-1 manifests.set',
  'node-1 k3s.start',
  'node-2 binary.install',
  'node-2 k3s.config',
  'node-2 k3s.start',
]

describe('deleting a cluster', () => {
  it('deleting a cluster uninstalls k3s, agents first, then forgets the cluster and frees its hosts', async () => {
    await startRun()
    await until('done')
    const token = await fixture.coordinator.token('viewer', { cluster: 'home' })
    const own = async (): Promise<number> =>
      (await callApi(fixture.coordinator, 'GET /api/v1/access/own', { token })).status
    expect(await own()).toBe(200)
    const response = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
      token: fixture.admin,
      body: { confirm: 'home' },
    })
    expect(response).toMatchObject({ status: 201 })
    expect((await approve(response)).status).toBe(201)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => !fixture.coordinator.context.state.clusters.has('home'),
    })
    expect(
      ledger()
        .slice(BRING_UP.length - 3)
        .filter((line) => line.endsWith('uninstall')),
    ).toEqual(['node-1 k3s.uninstall', 'node-2 k3s.uninstall'])
    const [server, agent] = fixture.site.hosts
    expect(agent.ledger.at(-1)?.createdAt).toBeLessThan(server.ledger.at(-1)?.createdAt ?? 0)
    expect(
      (await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })).status,
    ).toBe(404)
    expect(await own()).toBe(401)
    expect(fixture.coordinator.context.state.requests.size).toBe(0)
    const again = await approve(await plan(SMALL_SPEC.replace('cluster: home', 'cluster: next'), 'next'))
    expect(again).toMatchObject({ status: 201 })
  })

  it("waits for a cancelled run's remaining steps before planning the deletion", async () => {
    const run = await startRun()
    await fixture.coordinator.plan()
    await callApi(fixture.coordinator, `POST /api/v1/runs/${run}/cancel`, { token: fixture.admin, body: {} })
    const requestDeletion = (): Promise<TestResponse> =>
      callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
        token: fixture.admin,
        body: { confirm: 'home' },
      })
    const progress = { isAnswered: false }
    const answering = requestDeletion().finally(() => void (progress.isAnswered = true))
    while (!progress.isAnswered) {
      await advanceOneSecond(fixture.coordinator, fixture.site)
      await new Promise((resolve) => void setTimeout(resolve, 20))
    }
    const response = await answering
    expect(response).toMatchObject({ status: 201 })
    for (let second = 0; second < 3; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect((await approve(response)).status).toBe(201)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => !fixture.coordinator.context.state.clusters.has('home'),
    })
    expect(ledger().filter((line) => line.endsWith('uninstall'))).toEqual([
      'node-1 k3s.uninstall',
      'node-2 k3s.uninstall',
    ])
  })

  it("refuses the deletion while a cancelled run's step is still running", async () => {
    const run = await startRun()
    await fixture.coordinator.plan()
    await callApi(fixture.coordinator, `POST /api/v1/runs/${run}/cancel`, { token: fixture.admin, body: {} })
    const response = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
      token: fixture.admin,
      body: { confirm: 'home' },
    })
    expect(response).toMatchObject({
      status: 409,
      json: {
        message: expect.stringMatching(
          /^node-[12] is still running binary\.install from the last run/,
        ) as string,
      },
    })
  })

  it('cluster deletion skips an offline host once the operator lists it in `without`', async () => {
    await startRun()
    await until('done')
    const requestDeletion = (without: readonly string[]): Promise<TestResponse> =>
      callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
        token: fixture.admin,
        body: { confirm: 'home', without },
      })
    expect(await requestDeletion(['node-2'])).toMatchObject({
      status: 409,
      json: { message: 'node-2 is connected, so k3s is uninstalled there like on the others' },
    })
    expect(await requestDeletion(['node-9'])).toMatchObject({ status: 404 })
    await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
    expect((await approve(await requestDeletion([]))).status).toBe(201)
    await until('waiting')
    fixture.coordinator.clock.advance(121_000)
    await fixture.coordinator.plan()
    expect(runStateOf(fixture.coordinator)).toBe('asking')
    const response = await requestDeletion(['node-2'])
    expect(response.json).toMatchObject({
      findings: [
        { level: 'note', said: { code: 'finding.not-inspected', args: { what: 'the volumes' } } },
        {
          level: 'note',
          said: {
            code: 'finding.left-behind',
            args: { host: 'node-2', script: '/usr/local/bin/k3s-agent-uninstall.sh' },
          },
        },
      ],
    })
    expect((await approve(response)).status).toBe(201)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => !fixture.coordinator.context.state.clusters.has('home'),
    })
    expect(ledger().filter((line) => line.endsWith('uninstall'))).toEqual(['node-1 k3s.uninstall'])
  })

  it('an unapproved cluster deletion does nothing, and is withdrawn when another plan is approved', async () => {
    await startRun()
    await until('done')
    const response = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
      token: fixture.admin,
      body: { confirm: 'home' },
    })
    for (let second = 0; second < 3; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect(ledger()).toEqual(BRING_UP)
    expect((await approve(await plan(`${SMALL_SPEC}options: { disable: [traefik] }\n`))).status).toBe(201)
    expect((await approve(response)).json).toMatchObject({ code: 'forecast.stale' })
  })
})
