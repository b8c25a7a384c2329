import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import { readEvents } from '../../store/events.ts'

type Fixture = { coordinator: TestCoordinator; site: ScriptedFleet; admin: string }
const fixture = {} as Fixture

const post = (path: string, body: unknown = {}): Promise<TestResponse> =>
  callApi(fixture.coordinator, `POST /api/v1/${path}`, { token: fixture.admin, body })
const get = (path: string): Promise<TestResponse> =>
  callApi(fixture.coordinator, `GET /api/v1/${path}`, { token: fixture.admin })
const approve = ({ json }: TestResponse): Promise<TestResponse> =>
  post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
const until = (state: string): Promise<void> =>
  advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => runStateOf(fixture.coordinator) === state,
  })
/** Lists the steps that each host has started since the cluster came up, without backup uploads. */
const ledger = (): string[][] =>
  fixture.site.hosts.map((host) =>
    host.ledger
      .map(({ kind }) => kind)
      .filter((kind) => kind !== 'snapshot.copy')
      .filter((kind) => kind !== 'manifests.set')
      .slice(3),
  )
const names = async (): Promise<unknown[]> =>
  (JSON.parse((await get('snapshots')).text) as { name: string }[]).map(({ name }) => name)

const take = async (): Promise<string> => {
  const response = await post('clusters/home/snapshots')
  expect(response).toMatchObject({ status: 202, json: { kind: 'snapshot', state: 'open' } })
  await advanceOneSecond(fixture.coordinator, fixture.site)
  return `manual-${String(response.json['id']).slice(4)}`
}

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.site = await enrolServerAndWorker(fixture.coordinator)
  fixture.admin = await fixture.coordinator.token('admin')
  await approve(await post('clusters/home/forecast', { spec: SMALL_SPEC }))
  await until('done')
})
afterEach(() => fixture.coordinator.remove())

describe('snapshot requests', () => {
  it('a requested snapshot is taken exactly once and needs no approval', async () => {
    const response = await post('clusters/home/snapshots')
    for (let second = 0; second < 3; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect((await get(`requests/${String(response.json['id'])}`)).json).toMatchObject({
      state: 'done',
      message: null,
    })
    expect(ledger()).toEqual([['snapshot.take'], []])
    expect(await names()).toEqual([`manual-${String(response.json['id']).slice(4)}`])
  })

  it("a snapshot request that fails on the server is marked refused, with the server's error", async () => {
    fixture.site.hosts[0].script = () => ({ code: 'step.space', message: '3 MB are free' })
    const response = await post('clusters/home/snapshots')
    for (let second = 0; second < 5; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect((await get(`requests/${String(response.json['id'])}`)).json).toMatchObject({
      state: 'refused',
      message: '3 MB are free',
    })
    expect(fixture.site.hosts[0].ledger.filter(({ kind }) => kind === 'snapshot.take')).toHaveLength(1)
  })

  it('deletes a snapshot only after approval', async () => {
    const name = await take()
    const plan = await post(`clusters/home/snapshots/${name}/deletion`)
    expect(plan).toMatchObject({ status: 201, json: { quiet: false } })
    for (let second = 0; second < 3; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect(await names()).toEqual([name])
    await approve(plan)
    await until('done')
    expect(await names()).toEqual([])
  })

  it('returns 404 for an unknown snapshot or cluster', async () => {
    expect(await post('clusters/home/snapshots/nothing/deletion')).toMatchObject({
      status: 404,
      json: { code: 'snapshot.unknown' },
    })
    expect(await post('clusters/other/snapshots')).toMatchObject({
      status: 404,
      json: { code: 'resource.unknown' },
    })
    expect(await post('clusters/home/snapshots/..%2f/deletion')).toMatchObject({ status: 400 })
  })
})

describe('snapshot restore', () => {
  it('a snapshot restore raises the restore counter, restarts the agent node and reports object counts', async () => {
    const name = await take()
    const plan = await post('clusters/home/restoration', { snapshot: null })
    expect(plan).toMatchObject({ status: 201 })
    expect((await approve(plan)).status).toBe(201)
    await until('done')
    expect(ledger()).toEqual([
      ['snapshot.take', 'k3s.restore', 'k3s.start', 'snapshot.take'],
      ['k3s.stop-pods', 'k3s.start'],
    ])
    expect((await get('clusters/home')).json).toMatchObject({ incarnation: 2, revision: 1 })
    expect(fixture.site.hosts.map(({ facts }) => facts.claim?.incarnation)).toEqual([2, 2])
    const messages = (await readEvents(fixture.coordinator.context.db, 0, 200)).map((event) => event.said)
    expect(messages).toContainEqual({
      code: 'cluster.restored',
      args: { cluster: 'home', snapshot: name, was: 10, now: 11 },
    })
    expect(fixture.coordinator.context.state.requests.size).toBe(0)
    expect((await post('clusters/home/forecast', { spec: SMALL_SPEC })).json['quiet']).toBe(true)
  })

  it('a restore does nothing until it is approved, and repeating the request stores no duplicate', async () => {
    await take()
    for (let times = 0; times < 3; times += 1) await post('clusters/home/restoration', { snapshot: null })
    for (let second = 0; second < 3; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect(fixture.site.hosts[0].ledger.some(({ kind }) => kind === 'k3s.restore')).toBe(false)
    expect(fixture.coordinator.context.state.requests.size).toBe(1)
    expect((await get('clusters/home')).json).toMatchObject({ incarnation: 1 })
  })

  it('after a failed restore, applying the spec brings the cluster back to a running state', async () => {
    await take()
    fixture.site.hosts[0].script = (order) =>
      order.kind === 'k3s.restore' ? { code: 'snapshot.damaged', message: 'a bit is flipped' } : null
    await approve(await post('clusters/home/restoration', { snapshot: null }))
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => ['asking', 'failed'].includes(runStateOf(fixture.coordinator)),
    })
    const plan = await post('clusters/home/forecast', { spec: SMALL_SPEC })
    await approve(plan)
    await until('done')
    expect(
      fixture.site.hosts.map(({ facts }) => [facts.claim?.incarnation, facts.k3s?.state, facts.k3s?.current]),
    ).toEqual([
      [2, 'active', true],
      [2, 'active', true],
    ])
    expect(fixture.site.hosts[0].ledger.filter(({ kind }) => kind === 'k3s.start')).toHaveLength(1)
  })

  it.each<[string, string, number, string]>([
    ['an unknown snapshot', 'nothing', 404, 'snapshot.unknown'],
    ['a bad name', '../x', 400, 'request.invalid'],
  ])('refuses to restore %s', async (...[, snapshot, status, code]) => {
    expect(await post('clusters/home/restoration', { snapshot })).toMatchObject({ status, json: { code } })
  })

  it('restoring the latest snapshot fails with snapshot.unknown when none was ever taken', async () => {
    expect(await post('clusters/home/restoration', { snapshot: null })).toMatchObject({
      status: 404,
      json: { code: 'snapshot.unknown' },
    })
  })
})
