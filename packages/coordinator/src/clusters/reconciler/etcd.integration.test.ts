import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import {
  advanceSecondsUntil,
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  runStateOf,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { newestBackupAt } from '../../backups/catalog/cluster-backups.ts'
import { reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const { approve, forecast: plan, until } = fixture
const get = (path: string): Promise<TestResponse> =>
  callApi(fixture.coordinator, `GET /api/v1/${path}`, { token: fixture.admin })
const sent = (kind: string): string[] =>
  fixture.site.hosts.flatMap((host) =>
    host.ledger.filter((order) => order.kind === kind).map(() => host.name),
  )
const begin = async (spec = LARGE_SPEC): Promise<void> =>
  expect((await approve(await plan(spec))).status).toBe(201)

/** Drives the run to a state, and collects the voter and learner counts seen after each step. */
const watch = async (state: string): Promise<Set<string>> => {
  const seen = new Set<string>()
  for (let second = 0; second < 60 && runStateOf(fixture.coordinator) !== state; second += 1) {
    await advanceOneSecond(fixture.coordinator, fixture.site)
    const members = fixture.site.hosts.map(({ facts }) => facts.etcd)
    seen.add(
      `${String(members.filter((member) => member === 'voter').length)} voters, ${String(members.filter((member) => member === 'learner').length)} learners`,
    )
  }
  expect(runStateOf(fixture.coordinator)).toBe(state)
  return seen
}

describe('a cluster with three etcd servers', () => {
  it('etcd servers join one at a time as learners and are promoted, without delaying the agent node', async () => {
    await begin()
    expect([...(await watch('done'))]).toEqual([
      '0 voters, 0 learners',
      '1 voters, 0 learners',
      '1 voters, 1 learners',
      '2 voters, 0 learners',
      '2 voters, 1 learners',
      '3 voters, 0 learners',
    ])
    expect(sent('etcd.promote')).toEqual(['node-1', 'node-1'])
    const starts = fixture.site.hosts.map((host) => host.ledger.find((order) => order.kind === 'k3s.start'))
    const times = starts.map((order) => order?.createdAt ?? 0)
    expect(times).toEqual(times.toSorted((a, b) => a - b))
    expect(new Set(times).size).toBe(4)
    expect((await plan(LARGE_SPEC)).json['quiet']).toBe(true)
  })

  it('shows the etcd leader and how many servers may fail', async () => {
    await begin()
    await until('done')
    for (const node of ['node-1', 'node-3'])
      fixture.site.nodes[node] = { ...fixture.site.nodes[node], etcdIsVoter: node === 'node-1' } as never
    await advanceOneSecond(fixture.coordinator, fixture.site)
    const members = (await get('clusters/home/members')).json
    expect(members).toMatchObject({
      voters: 3,
      healthy: 3,
      quorum: 2,
      tolerates: 1,
      heartbeatMs: 500,
      electionMs: 5000,
    })
    expect(members['members']).toMatchObject([
      { host: 'node-1', member: 'voter', leader: true, healthy: true, etcdIsVoter: true },
      { host: 'node-3', member: 'voter', leader: false, healthy: true, etcdIsVoter: false },
      { host: 'node-4', member: 'voter', leader: false, healthy: true, etcdIsVoter: null },
    ])
    expect((await get('clusters/home')).json['etcd']).toEqual(members)
    expect((await get('hosts/node-3')).json['etcd']).toEqual({
      id: '100013',
      member: 'voter',
      healthy: true,
      leads: false,
    })
    const [, , third] = fixture.site.hosts
    if (third !== undefined) await disconnectHost(fixture.coordinator, third)
    expect((await get('clusters/home/members')).json).toMatchObject({ voters: 3, healthy: 2, tolerates: 0 })
  })

  it('reports the API as up while the first server is offline', async () => {
    await begin()
    await until('done')
    const [first] = fixture.site.hosts
    await disconnectHost(fixture.coordinator, first)
    for (let second = 0; second < 60; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect((await get('clusters/home')).json).toMatchObject({
      api: 'up',
      members: expect.arrayContaining([
        expect.objectContaining({ host: 'node-3', node: 'ready' }),
      ]) as unknown,
    })
  })

  it('gets a kubeconfig from another server while the first is offline', async () => {
    await begin()
    await until('done')
    const [first] = fixture.site.hosts
    await disconnectHost(fixture.coordinator, first)
    const ask = (server?: string): Promise<TestResponse> =>
      callApi(fixture.coordinator, 'POST /api/v1/clusters/home/kubeconfig', {
        token: fixture.admin,
        body: { sealTo: `${'A'.repeat(42)}E`, ...(server === undefined ? {} : { server }) },
      })
    expect(await ask('node-2')).toMatchObject({ status: 400, json: { code: 'request.invalid' } })
    const asked = [await ask(), await ask('node-4')]
    for (let second = 0; second < 5; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    for (const { json } of asked)
      expect((await get(`requests/${String(json['id'])}`)).json).toMatchObject({
        state: 'done',
        answer: 'c2VhbGVk',
      })
    expect(sent('kubeconfig.read')).toEqual(['node-3', 'node-4'])
  })

  it('sets the snapshot schedule on each server, with staggered offsets', async () => {
    await begin(LARGE_SPEC.replace('snapshots: false\n', ''))
    await until('done')
    expect(sent('schedule.set')).toEqual(['node-1', 'node-3', 'node-4'])
    const { schedules } = (await get('clusters/home')).json as {
      schedules: { host: string; offsetS: number }[]
    }
    expect(Object.fromEntries(schedules.map(({ host, offsetS }) => [host, offsetS]))).toEqual({
      'node-1': 0,
      'node-3': 600,
      'node-4': 1200,
    })
  })

  const ask = async (): Promise<string> =>
    String(
      (
        await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/snapshots', {
          token: fixture.admin,
          body: {},
        })
      ).json['id'],
    )
  const steps = async (times: number): Promise<void> => {
    for (let second = 0; second < times; second += 1)
      await advanceOneSecond(fixture.coordinator, fixture.site)
  }

  it("takes a requested snapshot once, on a server that isn't the leader", async () => {
    await begin()
    await until('done')
    const id = await ask()
    await steps(3)
    expect((await get(`requests/${id}`)).json).toMatchObject({ state: 'done' })
    expect(sent('snapshot.take')).toEqual(['node-3'])
  })

  it('retries a failed snapshot on another server, and reports the last error when all fail', async () => {
    await begin()
    await until('done')
    const [, , third, fourth] = fixture.site.hosts
    if (third === undefined || fourth === undefined) throw new Error('there are too few hosts')
    third.script = () => ({ code: 'step.space', message: '3 MB are free' })
    const id = await ask()
    await steps(4)
    expect(sent('snapshot.take')).toEqual(['node-3', 'node-4'])
    expect((await get(`requests/${id}`)).json).toMatchObject({ state: 'done', message: null })
    for (const host of fixture.site.hosts)
      host.script = () => ({ code: 'step.space', message: `${host.name} is full` })
    const again = await ask()
    await steps(6)
    expect((await get(`requests/${again}`)).json).toMatchObject({
      state: 'refused',
      message: 'node-1 is full',
    })
  })

  it('takes a snapshot on an online server when another is offline', async () => {
    await begin()
    await until('done')
    const [, , third] = fixture.site.hosts
    if (third !== undefined) await disconnectHost(fixture.coordinator, third)
    const id = await ask()
    await steps(3)
    expect((await get(`requests/${id}`)).json).toMatchObject({ state: 'done' })
    expect(sent('snapshot.take')).toEqual(['node-4'])
  })

  it('uninstalls all servers and the agent node when the cluster is deleted', async () => {
    await begin()
    await until('done')
    const asked = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
      token: fixture.admin,
      body: { confirm: 'home' },
    })
    expect((await approve(asked)).status).toBe(201)
    for (let second = 0; second < 60 && fixture.coordinator.context.state.clusters.has('home'); second += 1)
      await advanceOneSecond(fixture.coordinator, fixture.site)
    expect(sent('k3s.uninstall')).toEqual(['node-1', 'node-2', 'node-3', 'node-4'])
    expect(fixture.coordinator.context.state.clusters.has('home')).toBe(false)
  })
})

describe('one server on SQLite', () => {
  it('listing the etcd members of a SQLite cluster fails with etcd.none', async () => {
    await begin(SMALL_SPEC.replace('{ select: { role: server } }', '{ names: [node-1] }'))
    await until('done')
    expect(await get('clusters/home/members')).toMatchObject({ status: 409, json: { code: 'etcd.none' } })
    expect((await get('clusters/home')).json['etcd']).toBeNull()
  })

  it('growing from one SQLite server to three takes a snapshot, migrates to etcd and joins the others', async () => {
    await begin(LARGE_SPEC.replace('[node-1, node-3, node-4]', '[node-1]'))
    await until('done')
    await begin(LARGE_SPEC)
    expect(await get('clusters/home/members')).toMatchObject({ status: 409, json: { code: 'etcd.none' } })
    await until('done')
    expect([sent('snapshot.take'), sent('k3s.to-etcd')]).toEqual([['node-1', 'node-1'], ['node-1']])
    expect((await get('clusters/home/members')).json).toMatchObject({ voters: 3, tolerates: 1 })
  })

  it('after the move to etcd, the latest snapshot can be restored', async () => {
    await begin(LARGE_SPEC.replace('[node-1, node-3, node-4]', '[node-1]'))
    await until('done')
    await begin(LARGE_SPEC)
    await until('done')
    const body = { snapshot: null }
    const restore = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/restoration', {
      token: fixture.admin,
      body,
    })
    expect([restore.status, restore.text]).toEqual([201, expect.stringContaining('after-etcd-1')])
  })

  it("a backup from SQLite doesn't count once the cluster is on etcd", async () => {
    await begin(LARGE_SPEC.replace('[node-1, node-3, node-4]', '[node-1]'))
    await until('done')
    await begin(LARGE_SPEC)
    await until('done')
    const { state } = fixture.coordinator.context
    const cluster = state.clusters.get('home')
    if (cluster === undefined) throw new Error('no cluster')
    const backUp = (name: string): number | null => {
      const { snapshot } = reportedSnapshotsOf(state, cluster).find((one) => one.snapshot.name === name) ?? {}
      const now = fixture.coordinator.clock.now()
      applyChanges(state, { backups: snapshot && [{ snapshot, since: now, from: null, word: 'alone' }] })
      return newestBackupAt(state, cluster, now)
    }
    expect([backUp('before-etcd-1'), backUp('after-etcd-1')]).toEqual([null, expect.any(Number)])
    expect((await get('snapshots')).json).toMatchObject([
      { name: 'after-etcd-1' },
      { name: 'before-etcd-1', beforeEtcd: true },
    ])
  })
})

it('continues a deletion when k3s fails on a server after approval', async () => {
  await begin()
  await until('done')
  const deletion = { token: fixture.admin, body: { confirm: 'home' } }
  const asked = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', deletion)
  expect((await approve(asked)).status).toBe(201)
  const [first] = fixture.site.hosts
  Object.assign(first.facts.k3s ?? {}, { state: 'failed' })
  await reportFacts(fixture.coordinator, first, fixture.site.nodes)
  const { clusters } = fixture.coordinator.context.state
  await advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => !clusters.has('home') || runStateOf(fixture.coordinator) === 'asking',
  })
  expect([clusters.has('home'), sent('k3s.uninstall').length]).toEqual([false, 4])
})
