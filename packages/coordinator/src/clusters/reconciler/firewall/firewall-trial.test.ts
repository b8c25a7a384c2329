import { formatMessage } from '@drover/protocol'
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
import {
  connectHost,
  enrolHost,
  makeScriptedHost,
  processOrders,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'

type Fixture = { coordinator: TestCoordinator; site: ScriptedFleet; third: ScriptedHost; admin: string }
const fixture = {} as Fixture
const WITH_FIREWALL = `${SMALL_SPEC}firewall: { admins: [198.51.100.0/24], expose: [{ ports: [80, 443], to: anyone, on: agents }] }\n`

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.site = await enrolServerAndWorker(fixture.coordinator)
  fixture.third = makeScriptedHost({ name: 'node-3', ip: '10.0.0.13', labels: { role: 'worker' } })
  await enrolHost(fixture.coordinator, fixture.third)
  fixture.admin = await fixture.coordinator.token('admin')
})
afterEach(() => fixture.coordinator.remove())

const post = (path: string, body: unknown): Promise<TestResponse> =>
  callApi(fixture.coordinator, `POST /api/v1/${path}`, { token: fixture.admin, body })
const begin = async (spec = WITH_FIREWALL): Promise<string> => {
  const { json } = await post('clusters/home/forecast', { spec })
  const run = await post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
  expect(run).toMatchObject({ status: 201 })
  return String(run.json['id'])
}
const all = (): readonly ScriptedHost[] => [...fixture.site.hosts, fixture.third]
const ledger = (kind: RegExp): string[] =>
  all()
    .flatMap((host) => host.ledger.map((order) => `${host.name} ${order.kind}`))
    .filter((line) => kind.test(line))
const advanceSecond = async (): Promise<void> => {
  await advanceOneSecond(fixture.coordinator, fixture.site)
  await processOrders(fixture.coordinator, fixture.third, fixture.site.nodes)
}
const until = async (isTrue: () => boolean, maxSeconds = 60): Promise<void> => {
  for (let count = 0; count < maxSeconds && !isTrue(); count += 1) await advanceSecond()
  if (!isTrue())
    throw new Error(
      `not so after ${String(maxSeconds)} s: ${runStateOf(fixture.coordinator)} ${JSON.stringify(fixture.coordinator.context.state.plans.get('home')?.waits.map((wait) => formatMessage(wait.reason)))}`,
    )
}
const isDone = (): boolean => runStateOf(fixture.coordinator) === 'done'
const probesTo = (host: ScriptedHost): readonly { from: string; targets: { ip: string; port: number }[] }[] =>
  (fixture.coordinator.hub.sent.get(host.id) ?? [])
    .filter(({ t }) => t === 'probe')
    .map(({ body }) => body as never)
const isStaged = (host: ScriptedHost): boolean => host.facts.firewall.staged !== null
/** Returns the host that tries the rules first. Which agent node that is depends on the hosts' keys. */
const canary = async (): Promise<ScriptedHost> => {
  await until(() => all().some(isStaged))
  const [first, ...more] = all().filter(isStaged)
  if (first === undefined || more.length > 0) throw new Error('not one host')
  return first
}
const rollBack = (host: ScriptedHost): void =>
  void (host.facts = { ...host.facts, firewall: { ...host.facts.firewall, staged: null } })

describe('firewall trial probes', () => {
  it('new firewall rules go to one canary host first, and are committed only once peers can connect', async () => {
    await begin()
    const first = await canary()
    expect(first).not.toBe(fixture.site.hosts[0])
    expect([ledger(/firewall\.stage/), ledger(/k3s\.start|commit/)]).toEqual([
      [`${first.name} firewall.stage`],
      [],
    ])
    await until(isDone)
    expect(ledger(/firewall/).toSorted()).toEqual(
      ['node-1', 'node-2', 'node-3'].flatMap((host) => [`${host} firewall.commit`, `${host} firewall.stage`]),
    )
    const [server, worker] = fixture.site.hosts
    expect(probesTo(server)[0]).toMatchObject({
      from: '10.0.0.11',
      targets: [{ ip: first.ip, port: 10_250 }],
    })
    expect(
      probesTo(worker).flatMap(({ targets }) =>
        targets.filter(({ ip }) => ip === '10.0.0.11').map(({ port }) => port),
      ),
    ).toEqual([6443, 10_250])
    for (const host of all())
      expect(host.facts.firewall).toMatchObject({
        staged: null,
        active: { rules: expect.stringMatching(/^[0-9a-f]{64}$/) as string },
      })
  })

  it("connect times measured by firewall probes are stored in the host's inventory", async () => {
    await begin()
    await until(isDone)
    const [server, worker] = fixture.site.hosts
    expect(fixture.coordinator.context.state.hosts.get(server.id)?.inventory.rttUs).toMatchObject({
      [worker.id]: 400,
    })
    await fixture.coordinator.stop()
    const { root, clock } = fixture.coordinator
    fixture.coordinator = await startTestCoordinator({ root, clock })
    expect(fixture.coordinator.context.state.hosts.get(server.id)?.inventory.rttUs).toMatchObject({
      [worker.id]: 400,
    })
  })

  it("hosts that don't respond when asked to test a firewall are replaced by others", async () => {
    const more = [14, 15, 16].map((at) =>
      makeScriptedHost({
        name: `node-${String(at)}`,
        ip: `10.0.0.${String(at)}`,
        labels: { role: 'worker' },
      }),
    )
    const silent = new Set<string>()
    for (const host of more) await enrolHost(fixture.coordinator, host)
    for (const host of [...all(), ...more]) {
      host.probeOutcome = () => {
        if (silent.size < 3) silent.add(host.name)
        return silent.has(host.name) ? null : 'open'
      }
    }
    await begin()
    const kept = (): boolean => [...all(), ...more].some((host) => host.facts.firewall.active !== null)
    for (let count = 0; count < 30 && !kept(); count += 1) {
      await advanceSecond()
      for (const host of more) await processOrders(fixture.coordinator, host, fixture.site.nodes)
    }
    expect([silent.size, kept()]).toEqual([3, true])
  })

  it("a run needs attention when one host can't connect through new firewall rules, and can be retried", async () => {
    const run = await begin()
    const first = await canary()
    const liar = all().find((host) => host !== first && host !== fixture.site.hosts[0])
    if (liar === undefined) throw new Error('no third host')
    liar.probeOutcome = () => 'timeout'
    await until(() => runStateOf(fixture.coordinator) === 'asking')
    expect(ledger(/commit/)).toEqual([])
    const shown = await callApi(fixture.coordinator, `GET /api/v1/runs/${run}`, { token: fixture.admin })
    expect(JSON.stringify(shown.json['said'])).toContain(
      `${first.name}: ${liar.name} couldn't reach 10250, although the new rules allow it`,
    )
    expect(probesTo(liar)).toHaveLength(2)
    liar.probeOutcome = () => 'open'
    rollBack(first)
    await advanceSecond()
    await post(`runs/${run}/retry`, {})
    await until(isDone)
  })

  it('a firewall probe result is ignored if it is from the wrong host or the rules were rolled back', async () => {
    for (const host of all()) host.probeOutcome = () => null
    await begin()
    const worker = await canary()
    const [server] = fixture.site.hosts
    const third = worker === fixture.third ? fixture.site.hosts[1] : fixture.third
    await until(() => probesTo(third).length > 0)
    const { handlers, hub, context } = fixture.coordinator
    const lie = async (from: ScriptedHost, id: string): Promise<void> => {
      const session = hub.session(from.id)
      if (session === undefined) throw new Error('not connected')
      await handlers.probed(
        session,
        { id, results: [{ host: worker.id, ip: worker.ip, port: 10_250, outcome: 'open', connectUs: 1 }] },
        { id: 'x', waitedMs: 0 },
      )
    }
    const asked = (hub.sent.get(third.id) ?? []).find(({ t }) => t === 'probe')?.body as { id: string }
    await lie(server, asked.id)
    await lie(third, 'made-up')
    expect(
      [...(context.state.trials.get(worker.id)?.asked.values() ?? [])].map(({ reached }) => reached),
    ).toEqual([null, null])
    rollBack(worker)
    await advanceSecond()
    await lie(third, asked.id)
    expect(context.state.trials.get(worker.id)?.witnessed ?? false).toBe(false)
  })

  it('probes again after a coordinator restart between staging and committing the rules', async () => {
    for (const host of all()) host.probeOutcome = () => null
    await begin()
    const first = await canary()
    await fixture.coordinator.stop()
    const { root, clock } = fixture.coordinator
    fixture.coordinator = await startTestCoordinator({ root, clock })
    fixture.admin = await fixture.coordinator.token('admin', { owner: 'again' })
    for (const host of all()) host.probeOutcome = () => 'refused'
    await connectAllHosts(fixture.coordinator, fixture.site)
    await connectHost(fixture.coordinator, fixture.third, fixture.site.nodes)
    await until(isDone)
    expect(first.ledger.map(({ kind }) => kind).filter((kind) => kind.startsWith('firewall'))).toEqual([
      'firewall.stage',
      'firewall.commit',
    ])
  })
})

describe('the CLI as a prober', () => {
  const ALONE = `${SMALL_SPEC}firewall: { admins: [127.0.0.0/8] }\n`
  const shown = (run: string): Promise<TestResponse> =>
    callApi(fixture.coordinator, `GET /api/v1/runs/${run}`, { token: fixture.admin })
  type Dials = readonly {
    readonly id: string
    readonly host: string
    readonly ip: string
    readonly ports: readonly number[]
  }[]

  it("commits a single host's rules only after the CLI reports that it can reach the host", async () => {
    const [server] = fixture.site.hosts
    const run = await begin(ALONE.replace(/agents:.*\n/, ''))
    await until(() => isStaged(server))
    await advanceSecond()
    const [asked] = (await shown(run)).json['dials'] as Dials
    expect(asked).toMatchObject({ ip: server.ip, ports: [22] })
    await advanceSecond()
    expect(server.ledger.map(({ kind }) => kind)).not.toContain('firewall.commit')
    const results = asked?.ports.map((port) => ({
      host: asked.host,
      ip: asked.ip,
      port,
      outcome: 'open',
      connectUs: 5,
    }))
    expect(await post(`runs/${run}/dialled`, { id: 'made-up', results })).toMatchObject({ status: 200 })
    expect((await shown(run)).json['dials']).toHaveLength(1)
    expect(await post(`runs/${run}/dialled`, { id: asked?.id, results })).toMatchObject({
      status: 200,
      json: { dials: [] },
    })
    await until(isDone)
    expect(server.facts.firewall).toMatchObject({
      staged: null,
      active: { rules: expect.any(String) as string },
    })
  })
})

describe('firewall lifecycle', () => {
  it('removes the firewall after k3s when the cluster is deleted', async () => {
    await begin()
    await until(isDone)
    const { json } = await post('clusters/home/deletion', { confirm: 'home' })
    await post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
    await until(() => !fixture.coordinator.context.state.clusters.has('home'))
    for (const host of all())
      expect(host.ledger.slice(-2).map(({ kind }) => kind)).toEqual(['k3s.uninstall', 'firewall.remove'])
  })

  it('keeps the firewall when the cluster is released, and says how to remove it', async () => {
    await begin()
    await until(isDone)
    const { json } = await post('clusters/home/deletion', { confirm: 'home', release: true })
    await post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
    await until(() => !fixture.coordinator.context.state.clusters.has('home'))
    for (const host of all()) {
      expect(host.ledger.at(-1)?.kind).toBe('k3s.release')
      expect(host.facts.firewall.active).not.toBeNull()
    }
    expect(json['findings']).toMatchObject([
      { level: 'note', said: { code: 'finding.firewall-stays', args: { hosts: 'node-1, node-2, node-3' } } },
    ])
  })

  it("a plan with a firewall can't be approved while another firewall such as ufw is active", async () => {
    const [server] = fixture.site.hosts
    server.facts = {
      ...server.facts,
      firewall: { ...server.facts.firewall, inCharge: 'ufw: ENABLED=yes in /etc/ufw/ufw.conf' },
    }
    await connectAllHosts(fixture.coordinator, fixture.site)
    const { json } = await post('clusters/home/forecast', { spec: WITH_FIREWALL })
    expect(JSON.stringify(json['findings'])).toContain('node-1')
    expect(await post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })).toMatchObject({
      status: 422,
      json: { code: 'forecast.fatal' },
    })
  })

  it('sends no firewall order when the spec has no firewall', async () => {
    await begin(SMALL_SPEC)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => ledger(/k3s\.start/).length >= 2,
    })
    expect(ledger(/firewall/)).toEqual([])
  })
})
