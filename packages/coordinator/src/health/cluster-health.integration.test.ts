import type { HostId, ReportedFacts } from '@drover/protocol'
import {
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  SMALL_SPEC,
  runStateOf,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  connectHost,
  disconnectHost,
  rememberEtcdMembers,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { failing, useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { applyChanges } from '../fleet/state/apply-changes.ts'

type HealthByHost = Readonly<Record<string, ReportedFacts['health']>>

const fixture = useSite(enrolThreeServersAndWorker)
const { api, alerts, host, list, pass, roots, summaries } = useHealth(fixture)

const rootCauses = async (): Promise<string> =>
  (await roots()).map(({ reason, hosts }) => `${reason} ${hosts.join()}`).join('; ')
const headline = async (): Promise<string> => (await summaries())[0].sentence
const report = async (health: HealthByHost): Promise<void> => {
  for (const one of fixture.site.hosts) one.health = health[one.name] ?? null
  await pass()
}
const bringUp = async (spec: string): Promise<void> => {
  await fixture.approve(await fixture.forecast(spec))
  await fixture.until('done')
  await pass()
}
const onServers = (health: ReportedFacts['health']): HealthByHost => ({
  'node-1': health,
  'node-3': health,
  'node-4': health,
})
const cutPower = async (...names: readonly string[]): Promise<void> => {
  for (const name of names) await disconnectHost(fixture.coordinator, host(name))
  const alive = fixture.site.hosts.filter(({ name }) => !names.includes(name))
  for (const { facts } of alive)
    Object.assign(facts, { peers: alive.map(({ ip }) => ip.replaceAll('.', '')) })
}

const DNS = { dns: failing('DNSNotAnswering') }
const NO_SERVICES = {
  ...DNS,
  endpoint: failing('EndpointUnreachable'),
  podNetwork: failing('PodNetworkBlocked'),
}

/** The failing checks of each host, and the only root causes that the status may show. */
const FAULTS: readonly (readonly [HealthByHost, string])[] = [
  [{ 'node-2': { boot: failing('K3sDisabled') } }, 'K3sDisabled node-2'],
  [{ 'node-2': { k3s: failing('K3sFrozen'), ...NO_SERVICES } }, 'K3sFrozen node-2'],
  [{ 'node-2': { disk: failing('DiskFull'), k3s: failing('CrashLoop'), ...DNS } }, 'DiskFull node-2'],
  [{ 'node-2': { disk: failing('DiskFull'), k3s: failing('DiskFull') } }, 'DiskFull node-2'],
  [
    { 'node-2': { disk: failing('DiskFull'), k3s: failing('PortInUse') } },
    'PortInUse node-2; DiskFull node-2',
  ],
  [
    {
      ...onServers({ podNetwork: failing('PodNetworkBlocked', 'node-2') }),
      'node-2': { podNetwork: failing('IPForwardingDisabled'), ...DNS },
    },
    'IPForwardingDisabled node-2',
  ],
  [
    { ...onServers({ components: failing('ImagePullFailing', 'coredns'), ...DNS }), 'node-2': DNS },
    'ImagePullFailing node-1,node-3,node-4',
  ],
  [{ 'node-1': DNS, 'node-2': DNS }, 'DNSNotAnswering node-1,node-2'],
  // Neither a single server nor an agent decides about the whole cluster.
  [{ 'node-3': { admission: failing('WebhookFailing') } }, 'ServersDisagree node-3'],
  [
    { ...onServers({ admission: failing('WebhookFailing') }), 'node-4': null },
    'WebhookFailing node-1,node-3',
  ],
  [{ 'node-2': { admission: failing('WebhookFailing'), writes: failing('Invented') } }, ''],
]

describe('a cluster with three servers and an agent', () => {
  beforeEach(() => bringUp(LARGE_SPEC))

  it('each fault has one root cause, and the cluster is healthy again once it ends', async () => {
    for (const [health, expected] of FAULTS) {
      await report(health)
      expect([await rootCauses(), (await list()).healthy]).toEqual([expected, expected === ''])
      await report({})
      expect(await headline()).toBe('home is healthy: 4/4 nodes Ready, 3 servers (tolerates 1 failure).')
    }
  })

  it('a stopped server causes one alert, with the cause, the quorum at risk and the command', async () => {
    await report({ 'node-3': { k3s: failing('K3sNotInstalled'), ...NO_SERVICES }, 'node-2': DNS })
    expect([await headline(), await alerts()]).toEqual([
      "k3s isn't installed on node-3. If one more server fails, home stops accepting writes. To fix it, run `drover apply home`.",
      ['no-spare'],
    ])
    await report({ 'node-3': { k3s: failing('DatastoreDamaged') } })
    expect(await roots()).toMatchObject([{ command: 'drover apply home' }])
    expect(await headline()).toContain('k3s-uninstall.sh')
  })

  it('a quorum that is at risk because a full etcd took a server down names the full etcd', async () => {
    await report({ 'node-3': { k3s: failing('CrashLoop') } })
    const { context, clock } = fixture.coordinator
    const etcd = context.state.hosts.get(host('node-1').id)?.facts?.value.facts.etcd
    Object.assign(etcd ?? {}, { space: { usedMb: 2048, diskMb: 2048, quotaMb: 2048, full: true } })
    context.state.cache.view.clear()
    clock.advance(1_000)
    expect((await list()).conditions[1]).toMatchObject({ reason: 'QuorumAtRisk', causedBy: 'EtcdFull' })
  })

  it('the effects of a fault get a minute to end after it, and then count as a fault of their own', async () => {
    await report({ 'node-2': { k3s: failing('K3sFrozen'), ...DNS } })
    await report({ 'node-2': DNS })
    expect([await headline(), await alerts()]).toEqual(['Checking the health of home.', []])
    await pass(60)
    expect([await rootCauses(), await alerts()]).toEqual(['DNSNotAnswering node-2', ['failed']])
  })

  it('a server without power shows unknown, not its last state, and a lost quorum names the restore', async () => {
    rememberEtcdMembers(['node-1', 'node-3', 'node-4'].map(host))
    await api('POST /api/v1/clusters/home/snapshots')
    for (let round = 0; round < 3; round += 1) await pass()
    await cutPower('node-1')
    await pass(60)
    expect((await api('GET /api/v1/clusters/home')).json['members']).toContainEqual(
      expect.objectContaining({ host: 'node-1', k3s: 'unknown', node: 'unknown' }),
    )
    expect((await api('GET /api/v1/hosts/node-1')).json).toMatchObject({
      node: null,
      k3s: { state: 'unknown' },
    })
    const { conditions, hosts } = await list()
    expect(new Set(hosts[0]?.conditions.slice(1).map(({ status }) => status))).toEqual(new Set(['Unknown']))
    expect(conditions.find(({ type }) => type === 'APIAvailable')?.reason).toBe('EndpointServerDown')
    expect(await alerts()).toEqual(['no-spare'])
    await cutPower('node-1', 'node-3')
    const snapshots = fixture.site.hosts.flatMap(({ facts }) => Object.entries(facts.snapshots))
    Object.assign(host('node-4').facts, { etcd: 'unhealthy', snapshots: Object.fromEntries(snapshots) })
    await report({ 'node-4': { k3s: failing('CrashLoop') }, 'node-2': NO_SERVICES })
    await pass(60)
    expect([await headline(), await alerts()]).toEqual([
      expect.stringMatching(
        /^home can't accept writes: 1 of its 3 servers is left.*`drover restore home --latest --without node-1 node-3`/,
      ),
      ['no-writes'],
    ])
  })

  it("etcd's CORRUPT alarm is the one root cause of the members that it makes unhealthy", async () => {
    for (const name of ['node-1', 'node-3', 'node-4']) Object.assign(host(name).facts, { etcd: 'unhealthy' })
    await pass()
    const { context, clock } = fixture.coordinator
    const etcdOf = (id: HostId) => context.state.hosts.get(id)?.facts?.value.facts.etcd
    Object.assign(etcdOf(host('node-1').id) ?? {}, { corrupt: [etcdOf(host('node-3').id)?.id] })
    clock.advance(1_000)
    expect([await rootCauses(), await headline()]).toEqual([
      'EtcdCorrupt node-3',
      expect.stringMatching(/CORRUPT alarm.*the data of node-3 differs/),
    ])
  })

  it("a server that etcd no longer lists counts as removed, although its k3s hasn't noticed", async () => {
    const listOnly = (...names: readonly string[]): Promise<void> => {
      host('node-1').etcdMembers = names.map(host).map(({ name, ip }) => ({
        id: ip.replaceAll('.', ''),
        name,
        peer: `https://${ip}:2380`,
        learner: false,
      }))
      return report({ 'node-3': { k3s: { status: 'unknown', reason: 'WaitingForPeers' } } })
    }
    Object.assign(host('node-3').facts, { etcd: 'none' })
    await listOnly('node-1', 'node-3', 'node-4')
    expect(await rootCauses()).toBe('WaitingForPeers node-3')
    await listOnly('node-1', 'node-4')
    expect(await roots()).toMatchObject([{ reason: 'MemberRemoved', command: 'drover apply home' }])
  })

  it('a start that stalls is shown with what k3s keeps logging', async () => {
    const evidence = 'k3s keeps logging: no route to host'
    await report({ 'node-2': { k3s: { ...failing('StartStalled'), evidence } } })
    expect((await summaries())[0].lines).toContain(evidence)
  })

  it('each host that lacks memory is shown with its own largest pod', async () => {
    const leak = (evidence: string) => ({ memory: { ...failing('MemoryLow'), evidence } })
    await report({ 'node-2': leak('shop/cart'), 'node-3': leak('shop/search') })
    expect((await roots()).map(({ evidence }) => evidence)).toEqual(['shop/cart', 'shop/search'])
  })

  it("one server's list of Nodes doesn't overrule the others", async () => {
    const { nodes } = fixture.site
    await connectHost(fixture.coordinator, host('node-3'), {})
    expect((await list()).healthy).toBe(true)
    const before = { ...nodes }
    delete nodes['node-2']
    await pass()
    await connectHost(fixture.coordinator, host('node-3'), before)
    expect(await rootCauses()).toBe('NodeMissing node-2')
  })

  it("a cluster isn't called healthy once one server sees a Node that isn't Ready", async () => {
    const { nodes } = fixture.site
    await connectHost(fixture.coordinator, host('node-3'), {
      ...nodes,
      'node-4': { ...nodes['node-4'], ready: false },
    })
    expect((await summaries())[0].sentence).toBe('Checking the health of home.')
    await pass()
    expect((await summaries())[0].sentence).toContain('is healthy: 4/4')
  })

  it('a rolling change raises no alert for its restarts, but does for a crash and an older fault', async () => {
    await report({ 'node-2': { memory: failing('MemoryLow') } })
    await fixture.approve(await fixture.forecast(`${LARGE_SPEC}options: { kubelet-arg: [max-pods=200] }\n`))
    const restarted = (): readonly string[] =>
      [...fixture.coordinator.context.state.k3sChanges]
        .filter(([, { run }]) => run === fixture.coordinator.context.state.runs.get('home')?.id)
        .flatMap(([id]) => fixture.site.hosts.find((one) => one.id === id)?.name ?? [])
    while (runStateOf(fixture.coordinator) !== 'done') {
      const down = { k3s: failing('K3sStopped'), ...NO_SERVICES }
      const health = Object.fromEntries(restarted().map((name) => [name, down]))
      await report({
        ...onServers({ ...DNS, components: failing('ComponentUnavailable') }),
        ...health,
        'node-2': { memory: failing('MemoryLow') },
      })
      expect(await alerts()).toEqual(['failed'])
    }
    expect(restarted()).toHaveLength(4)
    await report({ 'node-3': { k3s: failing('CrashLoop') } })
    expect(await alerts()).toEqual(['no-spare'])
    await report(onServers(DNS))
    expect(await alerts()).toEqual([])
    await pass(120)
    expect(await alerts()).toEqual(['failed'])
  })
})

describe('a cluster with one server on SQLite and an agent', () => {
  beforeEach(() => bringUp(SMALL_SPEC.replace('{ select: { role: server } }', '{ names: [node-1] }')))

  it('what the spec rules out is NotApplicable, and drift and a wrong clock are named', async () => {
    const { healthy, conditions } = await list()
    expect([
      healthy,
      ...conditions.filter(({ reason }) => reason === 'NotApplicable').map(({ type }) => type),
    ]).toEqual([
      true,
      'EtcdQuorum',
      'EtcdAlarmsClear',
      'EtcdSpaceAvailable',
      'AddonsAvailable',
      'SnapshotRecent',
      'BackupRecent',
      'BackupRedundant',
      'BackupRestorable',
    ])
    Object.assign(host('node-2').facts, { config: null })
    await pass()
    expect(await roots()).toMatchObject([{ reason: 'ConfigChanged', command: 'drover apply home' }])
    const { live } = fixture.coordinator.context.state
    live.set(host('node-1').id, { online: true, onlineAt: 0, clockOffsetMs: -3_456_000_000 })
    expect(await headline()).toMatch(/^The clock of node-1 is 40 days behind the coordinator's\./)
  })

  it('a clock and certificates that a host has not reported are Unknown', async () => {
    const { context, clock } = fixture.coordinator
    const { id } = host('node-2')
    Object.assign(context.state.live.get(id) ?? {}, { clockOffsetMs: null })
    Object.assign(context.state.hosts.get(id)?.inventory.sections.state ?? {}, { certificates: undefined })
    clock.advance(1_000)
    const { healthy, hosts } = await list()
    expect([healthy, hosts[1]?.conditions.filter(({ status }) => status !== 'True')]).toMatchObject([
      false,
      [
        { type: 'ClockSynchronized', status: 'Unknown' },
        { type: 'CertificatesValid', status: 'Unknown', reason: 'CertificatesNotReported' },
      ],
    ])
  })

  it('a damaged datastore gets a restore only if there is a snapshot', async () => {
    const damaged = { 'node-1': { k3s: failing('DatastoreDamaged') }, 'node-2': NO_SERVICES }
    await report(damaged)
    expect([await roots(), await alerts()]).toMatchObject([[{ command: null }], ['no-writes']])
    await report({})
    await api('POST /api/v1/clusters/home/snapshots')
    for (let round = 0; round < 3; round += 1) await pass()
    await report(damaged)
    expect(await headline()).toMatch(/home can't accept writes.* run `drover restore home --latest`\.$/)
  })

  it('old Drover agents cause one finding and one alert, and none of their conditions passes', async () => {
    const { state } = fixture.coordinator.context
    applyChanges(state, { hosts: [...state.hosts.values()].map((row) => ({ ...row, capability: 3 })) })
    await pass(600)
    const { json } = await api('GET /api/v1/clusters/home/conditions')
    expect(json['healthy']).toBe(false)
    expect(JSON.stringify(json['hosts'])).toContain('AgentTooOld')
    expect(JSON.stringify(json['hosts'])).not.toContain('"True"')
    expect(await summaries()).toMatchObject([
      {
        mark: 'ask',
        sentence: expect.stringMatching(/node-2.*older than 0.41.0/) as string,
      },
    ])
    expect(await alerts()).toEqual(['finding'])
  })

  it('a check that gives no result is calm at first, and needs attention after three minutes', async () => {
    const asked = (id: HostId): boolean =>
      fixture.coordinator.hub.sent.get(id)?.some(({ t }) => t === 'check-health') === true
    expect([asked(host('node-1').id), asked(host('node-2').id), asked(host('node-3').id)]).toEqual([
      true,
      true,
      false,
    ])
    await report({ 'node-2': { dns: { status: 'unknown' } } })
    const lastTransitionTime = (await roots())[0]?.lastTransitionTime ?? 0
    expect([await headline(), await alerts()]).toEqual(['Checking the health of home.', []])
    await pass(180)
    expect([await roots(), await alerts()]).toMatchObject([[{ lastTransitionTime }], ['failed']])
  })
})
