import { ROUTES, type Json, CAPABILITY_FLOOR, encodeCapabilityLevel } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import type { LostWorkload, WhatIf } from '@drover/protocol/summary'
import { runCliAgainst } from '@drover/test/kit/cli/connected-io.ts'
import { answerPortProbes } from '@drover/test/kit/coordinator/answer-probes.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { enrolThreeServersAndWorker, LARGE_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import {
  connectHost,
  disconnectHost,
  enrolHost,
  enrolWithToken,
  makeScriptedHost,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { failing, useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { buildClaim } from '@drover/test/kit/coordinator/volume-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { needsAlert, type TrackedAlert, updateAlerts } from '../../core/notify/alerts.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { type VolumeBackup, volumesOf } from '../../backups/volumes/volume-state.ts'
import { inspectingServersOf } from '../../hosts/queries/inspect-cluster.ts'
import { readOutages } from './read-outages.ts'

type Report = InspectionReport<'host-loss'>

const fixture = useSite(enrolThreeServersAndWorker)
const { api, host, pass, roots, summaries } = useHealth(fixture)

const workload = (name: string, more: Partial<LostWorkload>): LostWorkload => ({
  name,
  service: null,
  readyElsewhere: 0,
  outcome: 'moves',
  evictionSeconds: null,
  ...more,
})
const WORKLOADS = [
  workload('Deployment kube-system/coredns', { service: 'dns', evictionSeconds: 300 }),
  workload('Deployment kube-system/traefik', { service: 'ingress', evictionSeconds: 300 }),
  workload('StatefulSet shop/db', { outcome: 'local-volume' }),
  workload('StatefulSet shop/queue', { outcome: 'held', readyElsewhere: 2 }),
]
const reportOn = (node: string, workloads = WORKLOADS): Report => ({
  notReady: [],
  workloads: workloads.map((one) => ({ ...one, node })),
  volumes: [],
  omitted: { workloads: 0, volumes: 0 },
})

/** What the servers answer, and what they were asked. */
const servers = { report: reportOn('node-2'), failing: [] as readonly string[], asked: [] as Json[] }

const answer = (server: string, topic: string, params: Json): Json | Error => {
  if (topic === 'claims')
    return { claims: ['data', 'new'].map((name) => buildClaim(name)), hasMore: false, hasStopped: false }
  if (topic !== 'host-loss') return { missing: [] }
  servers.asked.push(params)
  const notReady = Object.entries(fixture.site.nodes).flatMap(([name, { ready }]) => (ready ? [] : [name]))
  return servers.failing.includes(server)
    ? new Error("the Kubernetes API doesn't answer")
    : { ...servers.report, notReady }
}

/** Lets time pass in steps of five seconds, in which the background task runs. */
const wait = async (seconds: number): Promise<void> => {
  for (let passed = 0; passed < seconds; passed += 5) {
    await pass(5)
    await readOutages(fixture.coordinator.context)
  }
}
const drover = (line: string) =>
  runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, line.split(' '))
const setReady = (name: string, ready: boolean): void =>
  void Object.assign(fixture.site.nodes[name] ?? {}, { ready })
const cutPower = async (name: string): Promise<void> => {
  await disconnectHost(fixture.coordinator, host(name))
  const alive = fixture.site.hosts.filter((one) => one.name !== name)
  for (const { facts } of alive)
    Object.assign(facts, { peers: alive.map(({ ip }) => ip.replaceAll('.', '')) })
}
const makeAgentsOld = (): void => {
  const { context, hub } = fixture.coordinator
  const capability = CAPABILITY_FLOOR - 1
  applyChanges(context.state, {
    hosts: [...context.state.hosts.values()].map((row) => ({ ...row, capability })),
  })
  for (const { hello } of hub.sessions()) hello.takes = [encodeCapabilityLevel(capability), 'cluster.inspect']
}
const headlineLines = async (): Promise<readonly string[]> => (await summaries())[0].lines

beforeEach(async () => {
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
  await pass(200)
  servers.report = reportOn('node-2')
  servers.failing = []
  servers.asked = []
  for (const { id, name } of fixture.site.hosts)
    enableInspections(fixture.coordinator, id, (topic, params) => answer(name, topic, params))
})

describe('status and alerts', () => {
  it('name the damage of a dead server, ask nothing before or after, and forget it when the host returns', async () => {
    servers.report = reportOn('node-3')
    await wait(30)
    expect(servers.asked).toEqual([])
    await cutPower('node-3')
    setReady('node-3', false)
    await wait(50)
    expect(servers.asked[0]).toEqual({ nodes: ['node-3'], together: true })
    expect((await drover('status home')).out.split('\n').slice(1, 5)).toEqual([
      '  Because of node-3, no ready pod is left for cluster DNS, the ingress controller and 1 other workload.',
      '  Waiting for node-3, because their pods may still run there: StatefulSet shop/queue (2 pods still ready). If you are sure that the host is off, free them with `drover declare-off node-3`.',
      '  Waiting for node-3, because their data is only there: StatefulSet shop/db. Replacing the host restores their backups elsewhere.',
      '  Returning by themselves on other hosts, 5 min after the Node turns NotReady: Deployment kube-system/coredns (cluster DNS), Deployment kube-system/traefik (the ingress controller).',
    ])
    expect(JSON.parse((await drover('status home -o json')).out)).toMatchObject([
      { outage: { error: null, hosts: [{ host: 'node-3', confirmed: true, workloads: WORKLOADS }] } },
    ])
    setReady('node-3', true)
    await connectHost(fixture.coordinator, host('node-3'), fixture.site.nodes)
    await wait(5)
    servers.asked = []
    await wait(30)
    expect([servers.asked, (await api('GET /api/v1/clusters/home')).json['outage']]).toEqual([[], undefined])
  })

  it('name the data on a dead host, as what-if did before', async () => {
    const line = 'shop/data (no backup), shop/new (no backup).'
    expect((await drover('what-if node-2')).out).toContain(`Data that exists only there: ${line}`)
    await cutPower('node-2')
    setReady('node-2', false)
    await wait(50)
    expect(await headlineLines()).toContain(`Data that exists only on node-2: ${line}`)
  })

  it('one alert covers an outage: conditional while the Node looks Ready, then urgent, whatever the list becomes', async () => {
    let alerts: readonly TrackedAlert[] = []
    const track = async (seconds: number) => {
      await wait(seconds)
      const now = fixture.coordinator.clock.now()
      alerts = updateAlerts(alerts, (await summaries()).filter(needsAlert), { now, newId: () => String(now) })
      return alerts.map(({ id, cause: { mark, lines } }) => ({ id, mark, line: lines[0] }))
    }
    await cutPower('node-2')
    const first = await track(50)
    expect(first).toMatchObject([
      {
        mark: 'silent',
        line: "Kubernetes hasn't marked node-2 NotReady. If it is down, no ready pod is left for cluster DNS, the ingress controller and 1 other workload.",
      },
    ])
    const id = first[0]?.id
    setReady('node-2', false)
    expect(await track(5)).toMatchObject([{ id, mark: 'lost' }])
    servers.report = reportOn('node-2', [])
    expect(await track(15)).toEqual([
      { id, mark: 'silent', line: 'No workload is without a ready pod because of node-2.' },
    ])
  })

  it('claim no damage for a disconnected Drover agent whose Node stays Ready', async () => {
    await disconnectHost(fixture.coordinator, host('node-2'))
    await wait(100)
    expect((await headlineLines())[0]).toMatch(/^k3s is still running there/)
  })

  it("name the damage of a stopped k3s, but don't offer to declare its host off", async () => {
    host('node-2').health = { k3s: failing('K3sStopped') }
    setReady('node-2', false)
    await wait(10)
    const text = (await headlineLines()).join('\n')
    expect(text).toContain('Because of node-2, no ready pod is left for cluster DNS')
    expect(text).not.toMatch(/declare-off|volume restore/)
  })

  it('blame the dead host for CoreDNS for as long as it has no replacement, and then CoreDNS itself', async () => {
    const reasons = async (): Promise<readonly string[]> => (await roots()).map(({ reason }) => reason)
    await cutPower('node-2')
    setReady('node-2', false)
    for (const one of fixture.site.hosts)
      one.health = { components: failing('ComponentUnavailable', 'coredns'), dns: failing('DNSNotAnswering') }
    await wait(50)
    await pass(700)
    await wait(5)
    expect(await reasons()).toEqual(['HostUnreachable'])
    servers.report = reportOn('node-2', [
      workload('Deployment kube-system/coredns', { service: 'dns', outcome: 'starting' }),
    ])
    // The next reading takes up to a minute, and an effect then has another to end.
    await wait(130)
    expect(await reasons()).toEqual(['HostUnreachable', 'ComponentUnavailable'])
  })

  it('try a second server, and say why if none can answer', async () => {
    await cutPower('node-2')
    setReady('node-2', false)
    const { context } = fixture.coordinator
    const [first = ''] = [...context.state.clusters.values()].flatMap((cluster) =>
      inspectingServersOf(context, cluster).map(({ name }) => name),
    )
    servers.failing = [first]
    await wait(50)
    expect((await headlineLines())[0]).toMatch(/^Because of node-2/)
    servers.failing = ['node-1', 'node-3', 'node-4']
    await wait(10)
    expect((await headlineLines())[0]).toBe(
      `Drover can't tell which workloads are affected: on ${first}, the Kubernetes API doesn't answer.`,
    )
    makeAgentsOld()
    await wait(10)
    expect((await headlineLines())[0]).toContain('is older than 0.41.0: run drover upgrade agents')
  })
})

describe('a machine in the place of an unreachable member', () => {
  const lose = async (name: string): Promise<void> => {
    await cutPower(name)
    setReady(name, false)
    await wait(50)
  }
  const enrol = async (name: string, ip: string, token?: string): Promise<void> => {
    const machine = makeScriptedHost({ name, ip })
    await (token === undefined
      ? enrolHost(fixture.coordinator, machine)
      : enrolWithToken(fixture.coordinator, machine, token))
    await wait(5)
  }
  const alertTexts = async (): Promise<readonly string[]> =>
    (await summaries()).filter(needsAlert).map(({ sentence, lines }) => [sentence, ...lines].join('\n'))
  const createToken = async (name: string): Promise<string> =>
    ROUTES['token.make'].response.parse(
      JSON.parse((await drover(`join-command --replace ${name} -o json`)).out),
    ).token.id

  it.each(['node-3', 'node-2'])(
    '%s is reported as reinstalled once it has enrolled, in the same alert',
    async (name) => {
      const track = async (before: readonly TrackedAlert[]) =>
        updateAlerts(before, (await summaries()).filter(needsAlert), {
          now: 0,
          newId: () => String(before.length),
        })
      await lose(name)
      const alerts = await track([])
      await enrol(name, host(name).ip)
      expect(await alertTexts()).toEqual([
        expect.stringMatching(
          `^${name} was reinstalled, and has enrolled again as ${name}-2\\..* run \`drover replace host ${name}\`\\.`,
        ),
      ])
      expect((await drover('status home')).out).not.toMatch(/power|not responding|declare-off/)
      expect(await track(alerts)).toMatchObject([{ id: '0', goneAt: null }])
    },
  )

  it('two reinstalled hosts each get their own command', async () => {
    for (const name of ['node-2', 'node-3']) {
      await lose(name)
      await enrol(name, host(name).ip)
    }
    expect(await alertTexts()).toEqual(
      ['node-3', 'node-2'].map((name) => expect.stringContaining(`replace host ${name}\``) as string),
    )
  })

  it('another host that has its address is named', async () => {
    await lose('node-3')
    await enrol('printer', host('node-3').ip)
    expect(await alertTexts()).toEqual([
      expect.stringMatching(
        /^node-3 is unreachable, and the free host printer has its address.*`drover replace host node-3 --with printer`/,
      ),
    ])
  })

  it('a host with the same hostname and private address at another site is not taken for it', async () => {
    await lose('node-3')
    await enrol('node-3', host('node-3').ip)
    const { state } = fixture.coordinator.context
    const rows = [...state.hosts.values()].filter(({ name }) => name === 'node-3-2')
    applyChanges(state, { hosts: rows.map((row) => ({ ...row, address: '203.0.113.9' })) })
    await wait(5)
    expect((await alertTexts()).join()).not.toContain('node-3-2')
  })

  it('a join command with --replace marks any machine as its successor, and changes nothing else', async () => {
    await lose('node-3')
    expect((await drover('join-command --replace node-3')).err).toMatch(/: drover replace host node-3\n$/)
    await enrol('debian', '10.0.0.99', await createToken('node-3'))
    expect((await alertTexts())[0]).toMatch(/^node-3 was reinstalled, and has enrolled again as node-3-2/)
    expect((await api('GET /api/v1/hosts/node-3')).json).toMatchObject({
      id: host('node-3').id,
      cluster: 'home',
    })
    expect((await api('GET /api/v1/hosts/node-3-2')).json).toMatchObject({
      cluster: null,
      findings: [{ code: 'host.replaces' }],
    })
  })

  it('a member that has returned since is no longer replaced by that machine', async () => {
    await lose('node-3')
    await enrol('debian', '10.0.0.99', await createToken('node-3'))
    await connectHost(fixture.coordinator, host('node-3'), fixture.site.nodes)
    await wait(5)
    await lose('node-3')
    expect((await alertTexts()).join()).not.toContain('node-3-2')
    expect((await api('GET /api/v1/hosts/node-3-2')).json['findings']).toEqual([])
  })

  it('an address that answers gets the advice for a hang and for a reinstall', async () => {
    const { hub } = fixture.coordinator
    for (const prober of fixture.site.hosts) {
      const session = hub.session(prober.id)
      if (session === undefined) continue
      const { send } = session
      const answering: typeof send = async (type, body) => {
        await send(type, body)
        if (type === 'probe') await answerPortProbes(fixture.coordinator, prober)
      }
      Object.assign(session, { send: answering })
    }
    await lose('node-3')
    expect((await alertTexts())[0]).toContain(
      `If it hangs, power-cycle it. If it was reinstalled, run \`drover replace host node-3 --with root@${host('node-3').ip}\`.`,
    )
  })
})

describe('drover what-if', () => {
  it("lists each host's effect on the control plane, its workloads, and its data with the backups", async () => {
    const { state, now } = fixture.coordinator.context
    const backupOf = (claimUid: string) => [
      { snapshot: 'a', at: now() - 3 * 3_600_000, claimUid, mode: 'live', bytes: 1 } as VolumeBackup,
    ]
    volumesOf(state, { uid: state.clusters.get('home')?.uid ?? '' }).backups = new Map([
      ['shop/data', backupOf('data-1')],
      ['shop/new', backupOf('an-earlier-claim')],
    ])
    servers.report.volumes = [
      { name: 'shop/data', node: 'node-2', kind: 'local' },
      { name: 'shop/new', node: 'node-2', kind: 'local' },
      { name: 'shop/last', node: 'node-2', kind: 'longhorn' },
    ]
    const { code, out } = await drover('what-if')
    expect([code, servers.asked]).toEqual([0, [{ nodes: null, together: false }]])
    expect(out).toContain(
      'If node-3 died, 2 of 3 voters would be left, and 2 must agree: writes would continue, but one more server failure would stop them.\n  No workload would lose all its ready pods.\n  No volume exists only there.\n',
    )
    expect(out).toContain(
      'If node-2 died, the control plane would keep running.\n  No ready pod would be left for cluster DNS, the ingress controller and 1 other workload.\n',
    )
    expect(out).toMatch(
      /only there: shop\/new \(no backup\), shop\/last \(Longhorn's last replica\), shop\/data \(backed up 3 h ago\)\./,
    )
  })

  it("takes a host's name, and says if the coordinator runs there", async () => {
    const { context } = fixture.coordinator
    const row = context.state.hosts.get(host('node-2').id)
    await cutPower('node-2')
    applyChanges(context.state, { hosts: row === undefined ? [] : [{ ...row, address: '10.0.0.12' }] })
    Object.assign(context, { location: { ...context.location, addresses: ['10.0.0.12'] } })
    const { hosts } = JSON.parse((await drover('what-if node-2 -o json')).out) as WhatIf
    expect(servers.asked).toEqual([{ nodes: ['node-2'], together: false }])
    expect(hosts).toMatchObject([{ host: 'node-2', coordinator: 'stops', workloads: WORKLOADS }])
  })

  it('never says that nothing would stop if the list was cut short, or the agents are too old', async () => {
    servers.report.omitted.workloads = 7
    const partial = (await drover('what-if home')).out
    expect(partial).toContain("7 more workloads and volumes aren't listed")
    makeAgentsOld()
    const { code, out, err } = await drover('what-if home')
    expect([code, err]).toEqual([1, expect.stringContaining('drover upgrade agents')])
    expect(out).toContain('If node-3 died, 2 of 3 voters')
    expect(`${partial}${out}`).not.toMatch(/No workload would|No volume/)
  })

  it("refuses an unknown name and a host that isn't a member, and answers a viewer of that cluster", async () => {
    expect(await drover('what-if node-99')).toMatchObject({
      code: 1,
      err: expect.stringContaining('no cluster or host called node-99') as string,
    })
    expect((await api('GET /api/v1/clusters/home/what-if?host=node-99')).status).toBe(404)
    const { json } = await api('POST /api/v1/access', { role: 'viewer', cluster: 'home' })
    const token = String(json['token'])
    expect((await callApi(fixture.coordinator, 'GET /api/v1/clusters/home/what-if', { token })).status).toBe(
      200,
    )
  })
})
