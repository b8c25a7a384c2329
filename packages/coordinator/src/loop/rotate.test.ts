import { createHash } from 'node:crypto'
import { type Order, sealContextOf } from '@drover/protocol'
import { fromText, fromUtf8, openSealed } from '@drover/protocol/node'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { driveUntil, enrolSite, runState, type Site, SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { cutHost, type ScriptedHost, tellFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { greetingOf } from '@drover/test/kit/wire/greeting.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readEvents } from '../store/events.ts'

type World = { coordinator: TestCoordinator; site: Site; admin: string }
const world = {} as World

const post = (path: string, body: unknown = {}): Promise<TestAnswer> =>
  call(world.coordinator, `POST /api/v1/${path}`, { token: world.admin, body })
const approve = ({ json }: TestAnswer): Promise<TestAnswer> =>
  post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
const until = (state: string): Promise<void> =>
  driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === state })
const rotate = (what: string): Promise<TestAnswer> => post('clusters/home/rotation', { what })
/** Lists the steps that each host has started since the cluster came up. */
const ledger = (): string[][] =>
  world.site.hosts.map((host) =>
    host.ledger
      .map(({ kind }) => kind)
      .filter((kind) => kind !== 'snapshot.copy')
      .slice(3),
  )

beforeEach(async () => {
  world.coordinator = await startTestCoordinator()
  world.site = await enrolSite(world.coordinator)
  world.admin = await world.coordinator.token('admin')
  await approve(await post('clusters/home/forecast', { spec: SMALL }))
  await until('done')
})
afterEach(() => world.coordinator.remove())

/** Decrypts a secret from a host's newest order of the given kind. */
const given = async (host: ScriptedHost, kind: string, name: string): Promise<string> => {
  const order = host.ledger.findLast((one) => one.kind === kind) as Order
  const sealed = fromText(order.sealed[name] ?? '') ?? new Uint8Array()
  const opened = await openSealed(sealed, sealContextOf(order, name), host.keys.sealSecret)
  return opened.ok ? (fromUtf8(opened.secret) ?? '') : 'unreadable'
}

describe('server token rotation', () => {
  it('takes a snapshot, then rotates the token in the datastore and restarts only the servers', async () => {
    const [server] = world.site.hosts
    const first = await given(server, 'k3s.config', 'server-token')
    const forecast = await rotate('server-token')
    expect(forecast).toMatchObject({ status: 201, json: { quiet: false, findings: [] } })
    expect((await approve(forecast)).status).toBe(201)
    await until('done')
    expect(ledger()).toEqual([['snapshot.take', 'k3s.rotate', 'k3s.start'], []])
    const second = await given(server, 'k3s.rotate', 'server-token')
    expect(second).toMatch(/^[\w-]{43}$/)
    expect(second).not.toBe(first)
    expect((await post('clusters/home/forecast', { spec: SMALL })).json['quiet']).toBe(true)
  })

  it('restoring an earlier snapshot brings back the old token, and the next rotation uses a fresh one', async () => {
    const [server] = world.site.hosts
    const first = await given(server, 'k3s.config', 'server-token')
    await approve(await rotate('server-token'))
    await until('done')
    const second = await given(server, 'k3s.rotate', 'server-token')
    server.snapshotToken = createHash('sha256').update(`${first}\n`).digest('hex').slice(0, 12)
    await tellFacts(world.coordinator, server, world.site.nodes)
    await approve(await post('clusters/home/restoration', { snapshot: 'before-server-token-1-1' }))
    await until('done')
    expect(ledger()[0]?.slice(3)).toEqual(['k3s.config', 'k3s.restore', 'k3s.start', 'snapshot.take'])
    expect(await given(server, 'k3s.config', 'server-token')).toBe(first)
    await approve(await rotate('server-token'))
    await until('done')
    expect([first, second]).not.toContain(await given(server, 'k3s.rotate', 'server-token'))
  })

  it('is refused while a Drover agent is too old to rotate', async () => {
    const [server] = world.site.hosts
    const { takes: _, ...facts } = server.keys.facts
    await world.coordinator.decide.resume({ ...greetingOf(server.keys, { facts }), claimed: null })
    expect((await rotate('server-token')).json['findings']).toMatchObject([
      { level: 'fatal', said: { code: 'finding.agent-too-old', args: { host: 'node-1' } } },
    ])
  })
})

it('agent token rotation sends the new token to every host and restarts k3s there', async () => {
  const [server, worker] = world.site.hosts
  const first = await given(worker, 'k3s.config', 'agent-token')
  await approve(await rotate('agent-token'))
  await until('done')
  expect(ledger().map((kinds) => kinds.toSorted())).toEqual([
    ['k3s.config', 'k3s.start', 'snapshot.take'],
    ['k3s.config', 'k3s.start'],
  ])
  const second = await given(worker, 'k3s.config', 'agent-token')
  expect(second).not.toBe(first)
  expect(await given(server, 'k3s.config', 'agent-token')).toBe(second)
})

describe('certificate rotation', () => {
  it('takes a snapshot, restarts every host, and leaves the cluster matching its spec', async () => {
    const forecast = await rotate('certificates')
    expect(forecast).toMatchObject({ status: 201, json: { quiet: false, findings: [] } })
    expect((await approve(forecast)).status).toBe(201)
    await until('done')
    expect(ledger()).toEqual([['snapshot.take', 'k3s.start'], ['k3s.start']])
    expect(world.site.hosts.map(({ facts }) => facts.k3s?.certificates)).toEqual([1, 1])
    const said = (await readEvents(world.coordinator.context.db, 0, 200)).map((event) => event.said.code)
    expect(said).toContain('cluster.rotated')
    expect((await post('clusters/home/forecast', { spec: SMALL })).json['quiet']).toBe(true)
    expect((await approve(await rotate('certificates'))).status).toBe(201)
    await until('done')
    expect(world.site.hosts.map(({ facts }) => facts.k3s?.certificates)).toEqual([2, 2])
  })

  it('is refused while the server is unreachable, as is an unknown kind of rotation', async () => {
    await cutHost(world.coordinator, world.site.hosts[0])
    const forecast = await rotate('certificates')
    expect(forecast.json['findings']).toMatchObject([
      { level: 'fatal', said: { code: 'finding.rotate-away', args: { hosts: 'node-1' } } },
    ])
    expect(await approve(forecast)).toMatchObject({ json: { code: 'forecast.fatal' } })
    expect(ledger()).toEqual([[], []])
    expect(await rotate('everything')).toMatchObject({ status: 400 })
  })
})
