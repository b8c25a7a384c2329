import { OWN_FACT_NAMES, TO_COORDINATOR_SCHEMAS, type ToCoordinatorName } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  FORGED_FACTS,
  FORGED_MESSAGES,
  type RogueHostAndVictim,
  reportForgedFacts,
} from '@drover/test/kit/coordinator/rogue-host.ts'
import { enrolHost, makeScriptedHost, reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readUnitLogs } from '../queries/read-logs.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'

/** Sets up a running cluster and a host, inside or outside it, that sends false reports. */
const rogueSite = async (who: 'agent' | 'free host') => {
  const coordinator = await startTestCoordinator()
  const site = await enrolServerAndWorker(coordinator)
  const [server, worker] = site.hosts
  const spare = makeScriptedHost({ name: 'node-9', ip: '10.0.0.19', labels: { role: 'spare' } })
  await enrolHost(coordinator, spare)
  const token = await coordinator.token('admin')
  const made = await callApi(coordinator, 'POST /api/v1/clusters/home/forecast', {
    token,
    body: { spec: SMALL_SPEC },
  })
  const body = { hash: made.json['hash'] }
  await callApi(coordinator, `POST /api/v1/forecasts/${String(made.json['id'])}/approve`, { token, body })
  await advanceSecondsUntil(coordinator, site, { until: () => runStateOf(coordinator) === 'done' })
  const rogue: RogueHostAndVictim = { host: who === 'agent' ? worker : spare, victim: server }
  return { coordinator, site, rogue, token }
}

/** Captures the state of all other hosts, and how many messages they were sent. */
const stateOfOtherHosts = ({ context, hub }: TestCoordinator, { host }: RogueHostAndVictim): unknown => {
  const { hosts, facts } = buildPlannerView(context.state, {
    cluster: 'home',
    hosts: 'all',
    now: context.now(),
  })
  const rest = Object.entries(hosts).filter(([id]) => id !== host.id)
  const orders = [...context.state.orders.values()].filter((order) => order.host !== host.id)
  return structuredClone({
    hosts: rest,
    facts,
    cluster: context.state.clusters.get('home'),
    run: runStateOf({ context } as TestCoordinator),
    orders: orders.map(({ id, state }) => [id, state.kind]),
    sent: rest.map(([id]) => (hub.sent.get(id as never) ?? []).length),
    backups: [...context.state.backups.keys()],
  })
}

describe.each(['agent', 'free host'] as const)('when a compromised %s sends false reports', (who) => {
  const fixture: { at?: Awaited<ReturnType<typeof rogueSite>> } = {}
  const at = () => {
    if (fixture.at === undefined) throw new Error('not there yet')
    return fixture.at
  }
  beforeAll(async () => {
    fixture.at = await rogueSite(who)
  })
  afterAll(() => fixture.at?.coordinator.remove())

  /**
   * Returns the other hosts' state before and after a false report, and which of them a plan's fatal findings
   * name.
   */
  const observeLie = async (lie: () => Promise<void>) => {
    const { coordinator, site, rogue, token } = at()
    const before = stateOfOtherHosts(coordinator, rogue)
    await lie()
    for (let round = 0; round < 3; round += 1) await coordinator.plan()
    const afterwards = stateOfOtherHosts(coordinator, rogue)
    const planned = await callApi(coordinator, 'POST /api/v1/clusters/home/forecast', {
      token,
      body: { spec: SMALL_SPEC },
    })
    const findings = planned.json['findings'] as readonly { level: string; on: readonly string[] }[]
    await reportFacts(coordinator, rogue.host, site.nodes)
    const blocking = findings.filter(({ level }) => level === 'fatal').flatMap(({ on }) => on)
    return { before, afterwards, others: blocking.filter((name) => name !== rogue.host.name) }
  }

  it.each(OWN_FACT_NAMES)(
    "a forged %s fact from a compromised host doesn't affect other hosts",
    async (name) => {
      const { coordinator, rogue } = at()
      const {
        before,
        afterwards,
        others: named,
      } = await observeLie(() => reportForgedFacts(coordinator, rogue, { [name]: FORGED_FACTS[name](rogue) }))
      expect(afterwards).toEqual(before)
      expect(named).toEqual([])
    },
  )

  it.each(Object.keys(TO_COORDINATOR_SCHEMAS) as ToCoordinatorName[])(
    "a forged %s message from a compromised host doesn't affect other hosts",
    async (name) => {
      const { coordinator, rogue, token } = at()
      await callApi(coordinator, 'POST /api/v1/clusters/home/snapshots', { token, body: {} })
      await coordinator.plan()
      const host = coordinator.context.state.hosts.get(rogue.victim.id)
      if (host === undefined) throw new Error('no victim')
      const logs = readUnitLogs(coordinator.context, { host, unit: 'k3s', lines: 1 })
      const {
        before,
        afterwards,
        others: named,
      } = await observeLie(() => FORGED_MESSAGES[name](coordinator, rogue))
      expect(afterwards).toEqual(before)
      expect(named).toEqual([])
      const [re = ''] = coordinator.context.pendingQueries.keys()
      const session = coordinator.hub.session(rogue.victim.id)
      if (session === undefined) throw new Error('the victim is gone')
      await coordinator.handlers['logs.chunk'](
        session,
        { re, lines: ['the truth'], end: true },
        { id: 'l', waitedMs: 0 },
      )
      expect(await logs).toEqual(['the truth'])
    },
  )

  it('a cluster still takes a requested snapshot after a compromised host sends forged reports', async () => {
    const { coordinator, site } = at()
    const taken = (): readonly string[] => Object.keys(site.hosts[0].facts.snapshots)
    expect(taken()).toEqual([])
    await advanceSecondsUntil(coordinator, site, { until: () => taken().length > 0 })
  })
})
