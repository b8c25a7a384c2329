import { formatMessage, type Message } from '@drover/protocol'
import { runCliAgainst } from '@drover/test/kit/cli/connected-io.ts'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceOneSecond,
  advanceSecondsUntil,
  connectAllHosts,
  enrolThreeServersAndWorker,
  LARGE_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import {
  connectHost,
  disconnectHost,
  rememberEtcdMembers,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { catchUpSkippedHosts, isCatchUpDue } from '../../automation/policies/catch-up.ts'
import { previewResolvedConfig } from './resolve-spec.ts'
import { readWorkloads } from '../workloads/read-workloads.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const SERVERS = ['node-1', 'node-3', 'node-4']
const NEW_SPEC = LARGE_SPEC.replace('10.0.0.0/24', '192.168.7.0/24')
/** node-4 has the longest log, but node-3 that of the latest term. */
const LOGS: Record<string, { term: number; index: number }> = {
  'node-1': { term: 2, index: 90 },
  'node-3': { term: 3, index: 91 },
  'node-4': { term: 2, index: 95 },
}
const hostNamed = (name: string) =>
  fixture.site.hosts.find((host) => host.name === name) ?? expect.unreachable()
const cluster = () => fixture.coordinator.context.state.clusters.get('home') ?? expect.unreachable()
const post = (path: string, body?: unknown) =>
  callApi(fixture.coordinator, `POST /api/v1/${path}`, { token: fixture.admin, body })
const findingsOf = ({ json }: TestResponse, level: string): string[] =>
  (json['findings'] as { level: string; said: Message }[])
    .filter((one) => one.level === level)
    .map(({ said }) => formatMessage(said))
const stepsOf = (...kinds: string[]): string[] =>
  fixture.site.hosts
    .flatMap(({ name, ledger }) => ledger.map((order) => ({ name, ...order })))
    .filter(({ kind, incarnation }) => incarnation > 1 && kinds.includes(kind))
    .toSorted((a, b) => a.createdAt - b.createdAt)
    .map(({ name, kind }) => `${name} ${kind}`)
const untilStep = (kind: string) =>
  advanceSecondsUntil(fixture.coordinator, fixture.site, { until: () => stepsOf(kind).length > 0 })

/** Boots a host at an address. Its k3s doesn't come up. */
const bootAt = async (name: string, ip: string): Promise<void> => {
  const host = Object.assign(hostNamed(name), { ip })
  host.facts = {
    ...host.facts,
    etcd: 'none',
    k3s: host.facts.k3s && { ...host.facts.k3s, state: 'starting' },
  }
  await connectHost(fixture.coordinator, host, fixture.site.nodes)
  enableInspections(fixture.coordinator, host.id, (topic) =>
    topic === 'etcd-log' ? LOGS[name] : new Error('no API'),
  )
}

const changeRouter = async (off: readonly string[] = []): Promise<void> => {
  for (const name of off) await disconnectHost(fixture.coordinator, hostNamed(name))
  fixture.coordinator.clock.advance(120_000)
  for (const { name, ip } of fixture.site.hosts)
    if (!off.includes(name)) await bootAt(name, ip.replace('10.0.0', '192.168.7'))
}

beforeEach(async () => {
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
  rememberEtcdMembers(SERVERS.map(hostNamed))
  await advanceOneSecond(fixture.coordinator, fixture.site)
})

it('the status names the move, and its plan stops all servers before it restores the newest log', async () => {
  await changeRouter()
  for (const name of SERVERS)
    hostNamed(name).health = { k3s: { status: 'failed', reason: 'NodeAddressMissing' } }
  await advanceOneSecond(fixture.coordinator, fixture.site)
  for (const name of SERVERS) delete hostNamed(name).health
  const status = await runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, [
    'status',
    'home',
  ])
  expect(status.out.replaceAll(/\s+/g, ' ')).toContain('drover up 192.168.7.11 192.168.7.13 192.168.7.14')
  const plan = await fixture.forecast(NEW_SPEC)
  expect(findingsOf(plan, 'fatal')).toEqual([])
  await fixture.approve(plan)
  await fixture.until('done')
  expect(stepsOf('etcd.stop', 'k3s.restore', 'k3s.set-aside', 'k3s.start', 'etcd.leave').slice(0, 7)).toEqual(
    [
      ...SERVERS.map((name) => `${name} etcd.stop`),
      'node-3 k3s.restore',
      'node-1 k3s.set-aside',
      'node-4 k3s.set-aside',
      'node-3 k3s.start',
    ],
  )
  for (const { ip, facts } of fixture.site.hosts) {
    expect(facts).toMatchObject({ claim: { incarnation: 2 }, k3s: { state: 'active', current: true } })
    expect(facts.config?.text).toContain(`node-ip: "${ip}"`)
    expect(facts.config?.text).not.toContain('10.0.0.')
  }
  expect(stepsOf('snapshot.take')).toEqual(['node-3 snapshot.take'])
  expect((await fixture.forecast(NEW_SPEC)).json).toMatchObject({ phases: [] })
})

it("with a database from before the move, an apply doesn't move the cluster again", async () => {
  const before = cluster()
  await changeRouter()
  await fixture.approve(await fixture.forecast(NEW_SPEC))
  await fixture.until('done')
  ;(fixture.coordinator.context.state.clusters as Map<string, unknown>).set('home', before)
  const plan = await fixture.forecast(NEW_SPEC)
  expect(findingsOf(plan, 'fatal')).toEqual([])
  expect(plan.text).not.toMatch(/etcd\.stop|etcd\.leave|k3s\.restore/)
})

it("the status doesn't advise a move into the pod network", async () => {
  for (const { name, ip } of fixture.site.hosts) await bootAt(name, ip.replace('10.0.0', '10.42.0'))
  await advanceOneSecond(fixture.coordinator, fixture.site)
  const { out } = await runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, [
    'status',
    'home',
  ])
  expect(out.replaceAll(/\s+/g, ' ')).toContain('overlaps network.pods')
  expect(out).not.toContain('drover up')
})

it('a plain apply moves the cluster, and the spec from before the move then changes nothing', async () => {
  await changeRouter()
  const { coordinator, admin: token } = fixture
  expect(await runCliAgainst({ coordinator, token }, ['apply', 'home', '--yes'])).toMatchObject({ code: 0 })
  await fixture.until('done')
  expect([stepsOf('k3s.restore'), cluster().spec.network.node]).toEqual([
    ['node-3 k3s.restore'],
    '192.168.7.0/24',
  ])
  expect((await fixture.forecast(LARGE_SPEC)).json).toMatchObject({ quiet: true })
})

it.each([false, true])(
  'a first server whose disk is reverted to before the move rejoins alone (after another apply: %s)',
  async (isAppliedSince) => {
    await changeRouter()
    const first = hostNamed('node-3')
    const reverted = first.facts
    await fixture.approve(await fixture.forecast(NEW_SPEC))
    await fixture.until('done')
    const spec = isAppliedSince ? `${NEW_SPEC}drills: false\n` : NEW_SPEC
    if (isAppliedSince) await fixture.approve(await fixture.forecast(spec))
    await fixture.until('done')
    const kinds = ['etcd.stop', 'k3s.restore', 'k3s.set-aside', 'etcd.remove', 'k3s.start']
    const earlier = stepsOf(...kinds).length
    first.facts = reverted
    await bootAt('node-3', first.ip)
    const listMembers = (names: readonly string[]) => {
      const members = names.map((name) => ({
        id: hostNamed(name).ip.replaceAll('.', ''),
        name,
        peer: `https://${hostNamed(name).ip}:2380`,
        learner: false,
      }))
      for (const name of SERVERS) hostNamed(name).etcdMembers = members
    }
    listMembers(SERVERS)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    const plan = await fixture.forecast(spec)
    expect(findingsOf(plan, 'fatal')).toEqual([])
    await fixture.approve(plan)
    await untilStep('etcd.remove')
    listMembers(['node-1', 'node-4'])
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => first.facts.k3s?.state === 'active',
    })
    expect(stepsOf(...kinds).slice(earlier)).toEqual([
      'node-1 etcd.remove',
      'node-3 k3s.set-aside',
      'node-3 k3s.start',
    ])
    expect(first.facts.config?.text).not.toContain('cluster-init')
  },
)

it('two servers that have swapped addresses move with the cluster', async () => {
  await bootAt('node-1', '10.0.0.13')
  await bootAt('node-3', '10.0.0.11')
  await bootAt('node-4', '10.0.0.14')
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
  expect(stepsOf('k3s.restore', 'etcd.leave', 'etcd.remove')).toEqual(['node-3 k3s.restore'])
})

it('the run ends without a server that is off; back at a new address, that one joins without its old data', async () => {
  await changeRouter(['node-3'])
  await fixture.approve(await fixture.forecast(NEW_SPEC))
  await fixture.until('done')
  expect(stepsOf('k3s.restore')).toEqual(['node-4 k3s.restore'])
  hostNamed('node-4').etcdMembers = ['node-1', 'node-4'].map((name, id) => ({
    id: String(id + 1),
    name,
    peer: `https://${hostNamed(name).ip}:2380`,
    learner: false,
  }))
  await bootAt('node-3', '192.168.7.13')
  expect(isCatchUpDue(fixture.coordinator.context, cluster())).toBe(false)
  await advanceOneSecond(fixture.coordinator, fixture.site)
  await fixture.approve(await fixture.forecast(NEW_SPEC))
  await advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => hostNamed('node-3').facts.etcd === 'voter',
  })
  expect(
    stepsOf('k3s.restore', 'k3s.set-aside', 'k3s.start').filter((step) => step.startsWith('node-3')),
  ).toEqual(['node-3 k3s.set-aside', 'node-3 k3s.start'])
})

it('a server that was off and has kept its address catches up without a command', async () => {
  await disconnectHost(fixture.coordinator, hostNamed('node-3'))
  fixture.coordinator.clock.advance(120_000)
  await bootAt('node-1', '10.0.0.51')
  await connectHost(fixture.coordinator, hostNamed('node-2'), fixture.site.nodes)
  await bootAt('node-4', '10.0.0.14')
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
  await bootAt('node-3', '10.0.0.13')
  await catchUpSkippedHosts(fixture.coordinator.context, cluster())
  await fixture.until('done')
  expect(hostNamed('node-3').facts).toMatchObject({ claim: { incarnation: 2 }, etcd: 'voter' })
})

it.each([
  ['node-1', 'node-3'],
  ['node-3', 'node-1'],
])(
  'with only %s left, the move is refused, and the restore that the status offers has the new address',
  async (left, off) => {
    const host = hostNamed(left)
    host.facts = { ...host.facts, snapshots: { first: { cluster: 'home', incarnation: 1 } } }
    await changeRouter([off, 'node-4'])
    expect(findingsOf(await fixture.forecast(NEW_SPEC), 'fatal')).toEqual([
      expect.stringMatching(`^only 1 of the 3 servers .* ${off} is unreachable; node-4 is unreachable$`),
    ])
    const { out } = await runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, [
      'status',
      'home',
    ])
    expect(out.replaceAll(/\s+/g, ' ')).toContain(`drover restore home --latest --onto ${left}`)
    const restore = await post('clusters/home/restoration', { snapshot: 'first', onto: left })
    expect(findingsOf(restore, 'fatal')).toEqual([])
    await fixture.approve(restore)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () =>
        fixture.coordinator.context.state.plans.get('home')?.waits[0]?.kind === 'restored-workloads',
    })
    enableInspections(fixture.coordinator, host.id, () => ({ late: [], stranded: [] }))
    await readWorkloads(fixture.coordinator.context)
    await fixture.until('done')
    expect(host.facts.config?.text).toContain(`node-ip: "${host.ip}"`)
  },
)

it('nothing is restored while a planned server has not stopped', async () => {
  await changeRouter()
  hostNamed('node-4').script = ({ kind }) => (kind === 'etcd.stop' ? { code: 'etcd.log-changed' } : null)
  await fixture.approve(await fixture.forecast(NEW_SPEC))
  await fixture.until('asking')
  expect(stepsOf('k3s.restore', 'k3s.set-aside', 'k3s.config', 'k3s.start')).toEqual([])
})

it.each(['etcd.stop', 'k3s.config', 'k3s.restore', 'k3s.set-aside'])(
  'a move that is cancelled after %s is finished by the next apply',
  async (kind) => {
    await changeRouter()
    const run = await fixture.approve(await fixture.forecast(NEW_SPEC))
    await untilStep(kind)
    await post(`runs/${String(run.json['id'])}/cancel`)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await fixture.approve(await fixture.forecast(NEW_SPEC))
    await fixture.until('done')
    expect(stepsOf('k3s.restore')).toEqual(['node-3 k3s.restore'])
    expect(SERVERS.map((name) => hostNamed(name).facts.etcd)).toEqual(['voter', 'voter', 'voter'])
  },
)

it.each(['etcd.stop', 'k3s.restore'])(
  'a move continues after %s, although the coordinator restarts a day later',
  async (kind) => {
    await changeRouter()
    await fixture.approve(await fixture.forecast(NEW_SPEC))
    await untilStep(kind)
    const { root, clock, stop } = fixture.coordinator
    await stop()
    clock.advance(86_400_000)
    fixture.coordinator = await startTestCoordinator({ root, clock })
    await connectAllHosts(fixture.coordinator, fixture.site)
    await fixture.until('done')
    expect(stepsOf('k3s.restore')).toEqual(['node-3 k3s.restore'])
  },
)

it.each([
  ['10.0.0.0/24', true, ['10.0.0.0/24']],
  ['10.0.0.0/24', false, undefined],
  ['10.0.0.2/32', true, undefined],
  ['0.0.0.0/0', true, undefined],
])('with the admins %s and followAddresses %s, they follow a host out of %s', (admins, follows, networks) => {
  const spec = {
    ...cluster().spec,
    network: { ...cluster().spec.network, followAddresses: follows },
    firewall: { admins: [admins], ssh: [22], expose: [] },
  }
  const { firewall } = previewResolvedConfig(fixture.coordinator.context, spec as never)
  expect(firewall?.hosts[hostNamed('node-1').id]?.plannedNetworks).toEqual(networks)
})

it("kubeconfigs don't keep the old address of a server that is off during the move", async () => {
  expect(cluster().resolved.apiEndpoint).toBe(hostNamed('node-1').ip)
  await changeRouter(['node-1'])
  await fixture.approve(await fixture.forecast(NEW_SPEC))
  expect(cluster().resolved.apiEndpoint).toBe('192.168.7.13')
})

it('the run skips the hosts that connect at new addresses after its approval', async () => {
  const late = ['node-2', 'node-4']
  await changeRouter(late)
  await fixture.approve(await fixture.forecast(NEW_SPEC))
  for (const name of late) await bootAt(name, hostNamed(name).ip.replace('10.0.0', '192.168.7'))
  await fixture.until('done')
  expect(stepsOf('k3s.start')).toEqual(['node-3 k3s.start', 'node-1 k3s.start'])
  const { out } = await runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, [
    'status',
    'home',
  ])
  expect(out).toContain('drover apply home')
  expect(out).not.toContain('turn it on')
})

it('the plan asks a server for its addresses if only the others have reported new ones', async () => {
  const { hub, clock } = fixture.coordinator
  for (const name of ['node-1', 'node-3'])
    await bootAt(name, hostNamed(name).ip.replace('10.0.0', '192.168.7'))
  clock.advance(1000)
  hub.sent.clear()
  await fixture.forecast(NEW_SPEC)
  const isAsked = (name: string) =>
    hub.sent.get(hostNamed(name).id)?.some(({ t }) => t === 'inventory.refresh')
  expect(SERVERS.filter(isAsked)).toEqual(['node-4'])
})

it('a new network.node is refused while all hosts are off', async () => {
  await changeRouter(fixture.site.hosts.map(({ name }) => name))
  expect(findingsOf(await fixture.forecast(NEW_SPEC), 'fatal')).toContain(
    'no host of home is connected, and none has reported an address in the new network.node, 192.168.7.0/24',
  )
})

it("a move doesn't continue from a server that is leaving, although its log is the newest", async () => {
  await changeRouter()
  const plan = await fixture.forecast(
    NEW_SPEC.replace(/^servers:.*/m, 'servers: { names: [node-1, node-4], accept: { even: test } }'),
  )
  expect(findingsOf(plan, 'fatal')).toEqual([])
  await fixture.approve(plan)
  await fixture.until('done')
  expect(stepsOf('k3s.restore', 'k3s.uninstall')).toEqual(['node-4 k3s.restore', 'node-3 k3s.uninstall'])
})

it("after the coordinator's host boots with a new address, the status offers no restore until the others are overdue", async () => {
  await post('clusters/home/snapshots', {})
  for (let seconds = 0; seconds < 5; seconds += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
  const snapshots = fixture.site.hosts.flatMap(({ facts }) => Object.entries(facts.snapshots))
  Object.assign(hostNamed('node-1').facts, { snapshots: Object.fromEntries(snapshots) })
  const { root, clock, stop } = fixture.coordinator
  await stop()
  fixture.coordinator = await startTestCoordinator({ root, clock })
  hostNamed('node-1').health = { k3s: { status: 'failed', reason: 'NodeAddressMissing' } }
  await bootAt('node-1', '10.0.0.99')
  const statusAfter = async (seconds: number) => {
    clock.advance(seconds * 1000)
    await bootAt('node-1', '10.0.0.99')
    const { out } = await runCliAgainst({ coordinator: fixture.coordinator, token: fixture.admin }, [
      'status',
      'home',
    ])
    return out.replaceAll(/\s+/g, ' ')
  }
  const early = await statusAfter(20)
  expect(early).not.toContain('drover restore')
  expect(early).toContain('node-3, node-4 of home may still be reconnecting')
  expect(await statusAfter(30)).toContain('drover restore home --latest --onto node-1')
})
