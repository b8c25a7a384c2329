import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  connectAllHosts,
  advanceSecondsUntil,
  runStateOf,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  disconnectHost,
  enrolHost,
  makeScriptedHost,
  processOrders,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { applyChanges } from '../../fleet/state/apply-changes.ts'

const state = useSite()
const { approve, startRun, forecast: fullPlan, ledger, until } = state
const BRING_UP = [
  'node-1 binary.install',
  'node-1 k3s.config',
  'node-1 manifests.set',
  'node-1 k3s.start',
  'node-2 binary.install',
  'node-2 k3s.config',
  'node-2 k3s.start',
]

describe('a run', () => {
  it('a run sends each step once, starts the server first, and ends when the cluster matches the spec', async () => {
    const run = await startRun()
    await until('done')
    expect(ledger()).toEqual(BRING_UP)
    const response = await callApi(state.coordinator, `GET /api/v1/runs/${run}`, { token: state.admin })
    expect(response.json).toMatchObject({ state: 'done', planned: 7 })
    const [server, agent] = state.site.hosts
    const starts = [server.ledger, agent.ledger].map((orders) =>
      orders.find((order) => order.kind === 'k3s.start'),
    )
    expect(starts[0]?.createdAt).toBeLessThan(starts[1]?.createdAt ?? 0)
    expect(starts.map((order) => order?.fence.value)).toEqual([4, 3])
    const again = await fullPlan()
    expect(again.json['quiet']).toBe(true)
  })

  it("a run needs attention after a step's automatic retries fail, and continues on a manual retry", async () => {
    const run = await startRun()
    const [, agent] = state.site.hosts
    agent.script = (order) =>
      order.kind === 'k3s.start'
        ? { code: 'step.timeout', message: 'no answer', evidence: 'level=fatal msg="no route"' }
        : null
    await until('asking')
    expect(agent.ledger.filter((order) => order.kind === 'k3s.start').map((order) => order.attempt)).toEqual([
      1, 2, 3, 4,
    ])
    const response = await callApi(state.coordinator, `GET /api/v1/runs/${run}`, { token: state.admin })
    expect(JSON.stringify(response.json['said'])).toContain('no answer')
    expect(JSON.stringify(response.json['orders'])).toContain('no route')
    agent.script = () => null
    expect(
      (await callApi(state.coordinator, `POST /api/v1/runs/${run}/retry`, { token: state.admin, body: {} }))
        .json,
    ).toMatchObject({ state: 'running' })
    await until('done')
  })

  it('a run waits for a suspended host, and needs attention if that lasts two minutes', async () => {
    const run = await startRun()
    const [server] = state.site.hosts
    const fixture = state.coordinator.context.state
    const suspend = (state: 'suspended' | 'active'): void => {
      const row = fixture.hosts.get(server.id)
      if (row !== undefined) applyChanges(fixture, { hosts: [{ ...row, state }] })
    }
    suspend('suspended')
    await until('waiting')
    const response = await callApi(state.coordinator, `GET /api/v1/runs/${run}`, { token: state.admin })
    expect(JSON.stringify(response.json['waits'])).toContain('finding.not-active')
    suspend('active')
    await until('running')
    suspend('suspended')
    await advanceSecondsUntil(state.coordinator, state.site, {
      until: () => runStateOf(state.coordinator) === 'asking',
      maxSeconds: 130,
    })
    suspend('active')
    expect(
      (await callApi(state.coordinator, `POST /api/v1/runs/${run}/retry`, { token: state.admin, body: {} }))
        .status,
    ).toBe(200)
    await until('done')
  })

  it('cancelling a run withdraws its unsent steps, and nothing more is sent until it is retried', async () => {
    const [server, agent] = state.site.hosts
    const run = await startRun()
    // The agent's connection is broken but not yet detected, so its orders stay queued.
    state.coordinator.hub.disconnect(agent.id)
    await state.coordinator.plan()
    const states = (host: string): string[] =>
      [...state.coordinator.context.state.orders.values()]
        .filter((order) => order.host === host)
        .map((order) => order.state.kind)
    expect([states(server.id), states(agent.id)]).toEqual([['sent'], ['queued']])
    const cancelled = await callApi(state.coordinator, `POST /api/v1/runs/${run}/cancel`, {
      token: state.admin,
      body: {},
    })
    expect(cancelled.json).toMatchObject({ state: 'cancelled' })
    expect(states(agent.id)).toEqual(['superseded'])
    await connectAllHosts(state.coordinator, state.site)
    for (let second = 0; second < 5; second += 1) await advanceOneSecond(state.coordinator, state.site)
    expect(ledger()).toEqual(BRING_UP.slice(0, 1))
    expect(
      (await callApi(state.coordinator, `POST /api/v1/runs/${run}/retry`, { token: state.admin, body: {} }))
        .status,
    ).toBe(200)
    await until('done')
    expect(ledger()).toEqual(BRING_UP)
  })

  it('a run resumes after coordinator restarts without running a step twice', async () => {
    await startRun()
    for (let restart = 0; restart < 6; restart += 1) {
      await state.coordinator.plan()
      await state.coordinator.stop()
      const { root, clock } = state.coordinator
      state.coordinator = await startTestCoordinator({ root, clock })
      await connectAllHosts(state.coordinator, state.site)
      for (const host of state.site.hosts) await processOrders(state.coordinator, host, state.site.nodes)
      clock.advance(1000)
    }
    await until('done')
    expect(ledger()).toEqual(BRING_UP)
    expect(state.coordinator.context.epoch).toBe(7)
  })

  it("approving a newer plan supersedes the open run, which can't be retried", async () => {
    const first = await startRun()
    await advanceOneSecond(state.coordinator, state.site)
    const second = await approve(await fullPlan(`${SMALL_SPEC}options: { disable: [traefik] }\n`))
    expect(second).toMatchObject({ status: 201 })
    await until('done')
    const old = await callApi(state.coordinator, `GET /api/v1/runs/${first}`, { token: state.admin })
    expect(old.json).toMatchObject({ state: 'superseded' })
    expect(state.site.hosts[0].facts.config?.text).toContain('traefik')
    expect(
      (await callApi(state.coordinator, `POST /api/v1/runs/${first}/retry`, { token: state.admin, body: {} }))
        .json,
    ).toMatchObject({ code: 'run.not-open' })
  })
})

describe('plan approval', () => {
  it("approving a plan fails when another cluster's approved plan has taken one of its hosts", async () => {
    const other = SMALL_SPEC.replace('cluster: home', 'cluster: away')
    const [one, two] = await Promise.all([fullPlan(), fullPlan(other, 'away')])
    const answers = await Promise.all([approve(one), approve(two)])
    expect(answers.map((answer) => answer.status).toSorted((a, b) => a - b)).toEqual([201, 409])
    expect(answers.find((answer) => answer.status === 409)?.json).toMatchObject({ code: 'forecast.stale' })
    expect(state.coordinator.context.state.clusters.size).toBe(1)
  })

  it('approving a plan fails when the hosts have changed since the plan was created', async () => {
    const plan = await fullPlan()
    await approve(await fullPlan())
    await until('done')
    expect((await approve(plan)).json).toMatchObject({ code: 'forecast.stale' })
  })

  it('approving a plan fails if the hash is wrong, it is already approved or it has errors', async () => {
    const plan = await fullPlan()
    const wrong = await callApi(
      state.coordinator,
      `POST /api/v1/forecasts/${String(plan.json['id'])}/approve`,
      {
        token: state.admin,
        body: { hash: 'f'.repeat(64) },
      },
    )
    expect(wrong.json).toMatchObject({ code: 'forecast.hash' })
    expect((await approve(plan)).status).toBe(201)
    expect((await approve(plan)).json).toMatchObject({ code: 'resource.conflict' })
    await until('done')
    expect(String((await approve(plan)).json['message'])).toMatch(/as run run-[a-z2-7]{16}$/)
    const fatal = await fullPlan(SMALL_SPEC.replace('role: server', 'role: nobody'))
    expect((await approve(fatal)).json).toMatchObject({ code: 'forecast.fatal' })
  })
})

describe('a kubeconfig request', () => {
  const requestKubeconfig = async (): Promise<string> => {
    const asked = await callApi(state.coordinator, 'POST /api/v1/clusters/home/kubeconfig', {
      token: state.admin,
      body: { sealTo: 'A'.repeat(42) + 'E' },
    })
    expect(asked).toMatchObject({ status: 202 })
    return String(asked.json['id'])
  }
  const requestOf = async (id: string): Promise<TestResponse> =>
    callApi(state.coordinator, `GET /api/v1/requests/${id}`, { token: state.admin })

  it('a kubeconfig request is answered by a server with an encrypted kubeconfig, without approval', async () => {
    await startRun()
    await until('done')
    const id = await requestKubeconfig()
    await advanceOneSecond(state.coordinator, state.site)
    expect((await requestOf(id)).json).toMatchObject({ state: 'done', answer: 'c2VhbGVk' })
    expect(ledger().filter((line) => line.endsWith('kubeconfig.read'))).toEqual(['node-1 kubeconfig.read'])
  })

  it('a kubeconfig request that fails on the server is refused with its error and not retried', async () => {
    await startRun()
    await until('done')
    state.site.hosts[0].script = () => ({ message: 'no such file' })
    const id = await requestKubeconfig()
    for (let second = 0; second < 5; second += 1) await advanceOneSecond(state.coordinator, state.site)
    expect((await requestOf(id)).json).toMatchObject({ state: 'refused', message: 'no such file' })
    expect(ledger().filter((line) => line.endsWith('kubeconfig.read'))).toHaveLength(1)
  })

  it('a kubeconfig request is withdrawn when no server has answered for ten minutes', async () => {
    await startRun()
    await until('done')
    await disconnectHost(state.coordinator, state.site.hosts[0])
    const id = await requestKubeconfig()
    state.coordinator.clock.advance(601_000)
    await state.coordinator.plan()
    expect((await requestOf(id)).json).toMatchObject({ state: 'withdrawn' })
  })
})

describe('an order for an offline host', () => {
  it('a step sent to a host that disconnects runs exactly once, after the host reconnects', async () => {
    await startRun()
    await state.coordinator.plan()
    const [server] = state.site.hosts
    await disconnectHost(state.coordinator, server)
    await connectAllHosts(state.coordinator, state.site)
    await until('done')
    expect(ledger()).toEqual(BRING_UP)
  })
})

describe('two clusters', () => {
  it('one coordinator creates two clusters at the same time', async () => {
    const third = makeScriptedHost({ name: 'node-3', ip: '10.0.0.13', labels: { role: 'other' } })
    await enrolHost(state.coordinator, third)
    const spec = SMALL_SPEC.replace('cluster: home', 'cluster: away')
      .replace('role: server', 'role: other')
      .replace(/agents:.*\n/, '')
    await startRun()
    const other = await approve(await fullPlan(spec, 'away'))
    expect(other).toMatchObject({ status: 201 })
    const whole = { hosts: state.site.hosts, nodes: state.site.nodes }
    const apart = {}
    await advanceSecondsUntil(state.coordinator, whole, {
      until: () => {
        void processOrders(state.coordinator, third, apart)
        return runStateOf(state.coordinator) === 'done' && runStateOf(state.coordinator, 'away') === 'done'
      },
    })
    expect(third.ledger.map((order) => order.cluster)).toEqual(['away', 'away', 'away', 'away'])
  })
})

describe('a host with a restricted join token', () => {
  it('a host can only be used in the cluster and role that its join token allows', async () => {
    const other = makeScriptedHost({ name: 'node-4', ip: '10.0.0.14', labels: { role: 'other' } })
    await enrolHost(state.coordinator, other, { cluster: 'elsewhere' })
    const worker = makeScriptedHost({ name: 'node-5', ip: '10.0.0.15', labels: { role: 'fifth' } })
    await enrolHost(state.coordinator, worker, { role: 'agent' })
    const withServer = (role: string): string =>
      SMALL_SPEC.replace('role: server', `role: ${role}`).replace(/agents:.*\n/, '')
    expect((await approve(await fullPlan(withServer('other')))).json).toMatchObject({
      code: 'forecast.fatal',
    })
    const limited = await fullPlan(withServer('fifth'))
    expect(JSON.stringify(limited.json['findings'])).toContain('finding.role-limit')
    expect((await approve(limited)).json).toMatchObject({ code: 'forecast.fatal' })
    const there = withServer('other').replace('cluster: home', 'cluster: elsewhere')
    expect((await approve(await fullPlan(there, 'elsewhere'))).status).toBe(201)
  })
})
