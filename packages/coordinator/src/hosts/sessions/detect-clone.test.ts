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
import { reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'

const ORIGINAL = '00000000-0000-4000-8000-00000000000a'
const CLONE = '00000000-0000-4000-8000-00000000000b'

describe('two machines with the same host key', () => {
  let coordinator: TestCoordinator
  let site: ScriptedFleet
  let admin: string

  const at = (): ScriptedFleet['hosts'][1] => site.hosts[1]
  const post = (path: string, body: unknown = {}): Promise<TestResponse> =>
    callApi(coordinator, `POST ${path}`, { token: admin, body })
  const approve = (): Promise<TestResponse> => post('/api/v1/hosts/node-2/approve')
  const get = async (path: string): Promise<TestResponse['json']> =>
    (await callApi(coordinator, `GET ${path}`, { token: admin })).json
  const open = async (bootId: string): Promise<void> => {
    coordinator.events.onOpen?.(coordinator.hub.connect(at().id, { bootId }))
    await coordinator.context.withLock(() => Promise.resolve())
    await reportFacts(coordinator, at(), site.nodes)
  }
  const begin = async (): Promise<void> => {
    const made = await post('/api/v1/clusters/home/forecast', {
      spec: `${SMALL_SPEC}\nworkloadFailover: false\nreserveMemory: false`,
    })
    expect(
      await post(`/api/v1/forecasts/${String(made.json['id'])}/approve`, { hash: made.json['hash'] }),
    ).toMatchObject({ status: 201 })
  }
  const seconds = async (count: number): Promise<void> => {
    for (let second = 0; second < count; second += 1) await advanceOneSecond(coordinator, site)
  }
  /** Counts the orders sent to any machine that identifies as node-2. */
  const sentOrderCount = (): number =>
    (coordinator.hub.sent.get(at().id) ?? []).filter(({ t }) => t === 'order').length
  const findings = async (): Promise<string[]> =>
    ((await get('/api/v1/hosts/node-2'))['findings'] as { code: string }[]).map(({ code }) => code)
  const alternate = async (): Promise<void> => {
    for (const boot of [ORIGINAL, CLONE, ORIGINAL]) await open(boot)
  }

  beforeEach(async () => {
    coordinator = await startTestCoordinator()
    site = await enrolServerAndWorker(coordinator)
    admin = await coordinator.token('admin')
  })
  afterEach(() => coordinator.remove())

  it('a cloned host gets no steps while other hosts continue, and the status explains the wait', async () => {
    await alternate()
    await begin()
    await seconds(20)
    expect(sentOrderCount()).toBe(0)
    expect(site.hosts[0].ledger.map(({ kind }) => kind)).toEqual([
      'binary.install',
      'k3s.config',
      'k3s.start',
    ])
    expect(await get('/api/v1/clusters/home')).toMatchObject({
      waits: [
        {
          on: ['node-2'],
          reason: { code: 'wait.clone' },
          endsWhen: { code: 'wait.clone.ends', args: { host: 'node-2' } },
        },
      ],
      findings: [{ level: 'asks', said: { code: 'finding.clone' } }],
    })
    expect(await get('/api/v1/hosts/node-2')).toMatchObject({
      state: 'active',
      findings: [{ code: 'host.clone' }],
    })
  })

  it('a cloned host gets steps again once the clone is gone and the operator approves the host', async () => {
    await alternate()
    await begin()
    await seconds(150)
    expect(await approve()).toMatchObject({ status: 200, json: { findings: [] } })
    await advanceSecondsUntil(coordinator, site, { until: () => runStateOf(coordinator) === 'done' })
    expect(at().ledger.map(({ kind }) => kind)).toEqual(['binary.install', 'k3s.config', 'k3s.start'])
  })

  it("a cloned host can't be approved if the clone was just connected, or neither machine is", async () => {
    await alternate()
    expect(await approve()).toMatchObject({ status: 409, json: { code: 'host.clone' } })
    coordinator.hub.disconnect(at().id)
    expect(await approve()).toMatchObject({ status: 409, json: { code: 'host.offline' } })
    expect(await findings()).toEqual(['host.clone'])
  })

  it("doesn't resend orders to a cloned host until it is approved", async () => {
    await open(ORIGINAL)
    await begin()
    await coordinator.plan()
    const first = sentOrderCount()
    expect(first).toBeGreaterThan(0)
    await open(CLONE)
    const countBefore = sentOrderCount()
    await alternate()
    await open(CLONE)
    expect(sentOrderCount()).toBe(countBefore)
    coordinator.clock.advance(121_000)
    await approve()
    expect(sentOrderCount()).toBe(countBefore + first)
  })

  it('detects a returning clone immediately, even after a coordinator restart', async () => {
    await alternate()
    coordinator.clock.advance(121_000)
    expect((await approve()).status).toBe(200)
    const { root, clock } = coordinator
    await coordinator.stop()
    coordinator = await startTestCoordinator({ root, clock })
    await connectAllHosts(coordinator, { ...site, hosts: [site.hosts[0], site.hosts[0]] })
    await open(ORIGINAL)
    await begin()
    await coordinator.plan()
    const countBefore = sentOrderCount()
    expect([countBefore > 0, await findings()]).toEqual([true, []])
    await open(CLONE)
    expect([sentOrderCount(), await findings()]).toEqual([countBefore, ['host.clone']])
  })

  it('sends no orders to a new connection before its boot id is checked', async () => {
    await open(ORIGINAL)
    await begin()
    coordinator.hub.connect(at().id, { bootId: CLONE })
    await coordinator.plan()
    expect(sentOrderCount()).toBe(0)
  })

  it("doesn't mistake repeated reboots of one machine for a clone", async () => {
    for (const boot of 'cdef') await open(ORIGINAL.replace(/a$/, boot))
    await open(ORIGINAL.replace(/a$/, 'f'))
    expect(await findings()).toEqual([])
  })
})
