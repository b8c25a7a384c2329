import { createHash } from 'node:crypto'
import { type Finding, type Order, orderSecretSealContext, remedyFor } from '@drover/protocol'
import { fromBase64Url, fromUtf8, unsealSecret } from '@drover/protocol/node'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { buildAuthenticatedHello } from '@drover/test/kit/wire/greeting.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readEvents } from '../store/events.ts'

type Fixture = { coordinator: TestCoordinator; site: ScriptedFleet; admin: string }
const fixture = {} as Fixture

const post = (path: string, body: unknown = {}): Promise<TestResponse> =>
  callApi(fixture.coordinator, `POST /api/v1/${path}`, { token: fixture.admin, body })
const approve = ({ json }: TestResponse): Promise<TestResponse> =>
  post(`forecasts/${String(json['id'])}/approve`, { hash: json['hash'] })
const until = (state: string): Promise<void> =>
  advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => runStateOf(fixture.coordinator) === state,
  })
const rotate = (what: string): Promise<TestResponse> => post('clusters/home/rotation', { what })
/** Lists the steps that each host has started since the cluster came up. */
const ledger = (): string[][] =>
  fixture.site.hosts.map((host) =>
    host.ledger
      .map(({ kind }) => kind)
      .filter((kind) => kind !== 'snapshot.copy' && kind !== 'manifests.set')
      .slice(3),
  )

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.site = await enrolServerAndWorker(fixture.coordinator)
  fixture.admin = await fixture.coordinator.token('admin')
  await approve(await post('clusters/home/forecast', { spec: SMALL_SPEC }))
  await until('done')
})
afterEach(() => fixture.coordinator.remove())

/** Decrypts a secret from a host's newest order of the given kind. */
const secretSentTo = async (host: ScriptedHost, kind: string, name: string): Promise<string> => {
  const order = host.ledger.findLast((one) => one.kind === kind) as Order
  const sealed = fromBase64Url(order.sealed[name] ?? '') ?? new Uint8Array()
  const opened = await unsealSecret(sealed, orderSecretSealContext(order, name), host.keys.sealSecret)
  return opened.ok ? (fromUtf8(opened.secret) ?? '') : 'unreadable'
}

describe('server token rotation', () => {
  it('server token rotation takes a snapshot, changes the token and restarts only the servers', async () => {
    const [server] = fixture.site.hosts
    const first = await secretSentTo(server, 'k3s.config', 'server-token')
    const plan = await rotate('server-token')
    expect(plan).toMatchObject({ status: 201, json: { quiet: false, findings: [] } })
    expect((await approve(plan)).status).toBe(201)
    await until('done')
    expect(ledger()).toEqual([['snapshot.take', 'k3s.rotate', 'k3s.start'], []])
    const second = await secretSentTo(server, 'k3s.rotate', 'server-token')
    expect(second).toMatch(/^[\w-]{43}$/)
    expect(second).not.toBe(first)
    expect((await post('clusters/home/forecast', { spec: SMALL_SPEC })).json['quiet']).toBe(true)
  })

  it('restoring an earlier snapshot brings back the old token, and the next rotation uses a fresh one', async () => {
    const [server] = fixture.site.hosts
    const first = await secretSentTo(server, 'k3s.config', 'server-token')
    await approve(await rotate('server-token'))
    await until('done')
    const second = await secretSentTo(server, 'k3s.rotate', 'server-token')
    server.snapshotToken = createHash('sha256').update(`${first}\n`).digest('hex').slice(0, 12)
    await reportFacts(fixture.coordinator, server, fixture.site.nodes)
    await approve(await post('clusters/home/restoration', { snapshot: 'before-server-token-1-1' }))
    await until('done')
    expect(ledger()[0]?.slice(3)).toEqual(['k3s.config', 'k3s.restore', 'k3s.start', 'snapshot.take'])
    expect(await secretSentTo(server, 'k3s.config', 'server-token')).toBe(first)
    await approve(await rotate('server-token'))
    await until('done')
    expect([first, second]).not.toContain(await secretSentTo(server, 'k3s.rotate', 'server-token'))
  })

  it('server token rotation is refused while a Drover agent is too old to support it', async () => {
    const [server] = fixture.site.hosts
    const { takes: _, ...facts } = server.keys.facts
    await fixture.coordinator.decide.resume({
      ...buildAuthenticatedHello(server.keys, { facts }),
      claimed: null,
    })
    expect((await rotate('server-token')).json['findings']).toMatchObject([
      { level: 'fatal', said: { code: 'finding.old-agents', args: { hosts: 'node-1' } } },
    ])
  })
})

it('agent token rotation sends the new token to every host and restarts k3s there', async () => {
  const [server, worker] = fixture.site.hosts
  const first = await secretSentTo(worker, 'k3s.config', 'agent-token')
  await approve(await rotate('agent-token'))
  await until('done')
  expect(ledger().map((kinds) => kinds.toSorted())).toEqual([
    ['k3s.config', 'k3s.start', 'snapshot.take'],
    ['k3s.config', 'k3s.start'],
  ])
  const second = await secretSentTo(worker, 'k3s.config', 'agent-token')
  expect(second).not.toBe(first)
  expect(await secretSentTo(server, 'k3s.config', 'agent-token')).toBe(second)
})

describe('certificate rotation', () => {
  it('certificate rotation takes a snapshot, restarts every host and leaves nothing more to apply', async () => {
    const plan = await rotate('certificates')
    expect(plan).toMatchObject({ status: 201, json: { quiet: false, findings: [] } })
    expect((await approve(plan)).status).toBe(201)
    await until('done')
    expect(ledger()).toEqual([['snapshot.take', 'k3s.start'], ['k3s.start']])
    expect(fixture.site.hosts.map(({ facts }) => facts.k3s?.certificates)).toEqual([1, 1])
    const codes = (await readEvents(fixture.coordinator.context.db, 0, 200)).map((event) => event.said.code)
    expect(codes).toContain('cluster.rotated')
    expect((await post('clusters/home/forecast', { spec: SMALL_SPEC })).json['quiet']).toBe(true)
    expect((await approve(await rotate('certificates'))).status).toBe(201)
    await until('done')
    expect(fixture.site.hosts.map(({ facts }) => facts.k3s?.certificates)).toEqual([2, 2])
  })

  it('a rotation is refused if the server is unreachable or the kind of rotation is unknown', async () => {
    await disconnectHost(fixture.coordinator, fixture.site.hosts[0])
    const plan = await rotate('certificates')
    expect(plan.json['findings']).toMatchObject([
      { level: 'fatal', said: { code: 'finding.rotate-away', args: { hosts: 'node-1' } } },
    ])
    // A server that has only just gone away can't be replaced yet.
    expect(remedyFor((plan.json['findings'] as Finding[])[0].said)).toBe('bring it back first')
    expect(await approve(plan)).toMatchObject({ json: { code: 'forecast.fatal' } })
    expect(ledger()).toEqual([[], []])
    expect(await rotate('everything')).toMatchObject({ status: 400 })
  })
})
