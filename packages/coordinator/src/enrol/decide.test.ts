import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { BARE_TOLD, type JoinTokenBody } from '@drover/protocol'
import type { HelloFacts } from '@drover/protocol/wire'
import { type Decision, type EnrolGreeting, parseToken } from '@drover/protocol/node'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { greetingOf } from '@drover/test/kit/wire/greeting.ts'
import { makeHost, type TestHost } from '@drover/test/kit/wire/identity.ts'

const MINUTE = 60_000
const world = {} as { coordinator: TestCoordinator; operator: string; isFull: boolean }

beforeEach(async () => {
  world.isFull = false
  world.coordinator = await startTestCoordinator({
    onCommit: () => {
      if (world.isFull) throw Object.assign(new Error('full'), { code: 'SQLITE_FULL' })
    },
  })
  world.operator = await world.coordinator.token('operator')
})
afterEach(() => world.coordinator.remove())

const makeLine = (body: Partial<JoinTokenBody> = {}): Promise<TestAnswer> =>
  call(world.coordinator, 'POST /api/v1/tokens', { token: world.operator, body })

/** Creates a join command and returns the ID of its token. */
const join = async (body: Partial<JoinTokenBody> = {}): Promise<string> => {
  const made = await makeLine(body)
  expect(made).toMatchObject({ status: 201 })
  const parsed = parseToken('join', /drvj1_\S+/.exec(String(made.json['line']))?.[0] ?? '')
  if (!parsed.ok) throw new Error('no token in the line')
  return parsed.token.id
}

const greeting = (host: TestHost, tokenId: string, from?: string): EnrolGreeting => ({
  ...greetingOf(host, from === undefined ? {} : { from }),
  tokenId,
})
const enrol = (host: TestHost, tokenId: string, from?: string): Promise<Decision> =>
  world.coordinator.decide.enrol(greeting(host, tokenId, from))
const resume = (
  host: TestHost,
  claimed: Parameters<TestCoordinator['decide']['resume']>[0]['claimed'] = null,
): Promise<Decision> => {
  const { tokenId: _, ...rest } = greeting(host, '')
  return world.coordinator.decide.resume({ ...rest, claimed })
}
const names = (): string[] =>
  [...world.coordinator.context.world.hosts.values()].map((host) => host.name).toSorted()
const findings = (name: string): string[] =>
  [...world.coordinator.context.world.hosts.values()]
    .filter((host) => host.name === name)
    .flatMap((host) => host.findings.map((said) => said.code))

describe('a single-use join token', () => {
  it('admits exactly one of 200 concurrent hosts', async () => {
    const id = await join()
    const decisions = await Promise.all(Array.from({ length: 200 }, () => enrol(makeHost(), id)))
    expect(decisions.filter((decision) => decision.ok)).toHaveLength(1)
    expect(new Set(decisions.flatMap((decision) => (decision.ok ? [] : [decision.code])))).toEqual(
      new Set(['token-refused']),
    )
    expect(world.coordinator.context.world.hosts.size).toBe(1)
  })

  it('is consumed only once by a host that retries after losing the response or its record', async () => {
    const id = await join({ count: 2 })
    const host = makeHost()
    const first = await enrol(host, id)
    expect(await enrol(host, id)).toEqual(first)
    expect((await enrol(makeHost(), id)).ok).toBe(true)
    world.coordinator.clock.advance(60 * MINUTE)
    expect(await enrol(host, id)).toEqual(first)
    expect(await enrol(host, await join())).toEqual(first)
    expect(await enrol(makeHost(), id)).toMatchObject({ ok: false, code: 'token-refused' })
  })
})

describe('a join token with 20 uses', () => {
  it('admits exactly 20 of 200 hosts with the same hostname, each under a unique name', async () => {
    const id = await join({ count: 20 })
    const decisions = await Promise.all(
      Array.from({ length: 200 }, () => enrol(makeHost({ hostname: 'debian' }), id)),
    )
    expect(decisions.filter((decision) => decision.ok)).toHaveLength(20)
    expect(names()).toEqual(
      ['debian', ...Array.from({ length: 19 }, (_, index) => `debian-${String(index + 2)}`)].toSorted(),
    )
  })
})

describe('join token validation', () => {
  it('refuses an unknown, expired or revoked token', async () => {
    expect(await enrol(makeHost(), 'aaaaaaaaaa')).toMatchObject({ ok: false, code: 'token-refused' })
    const short = await join({ forMinutes: 1 })
    world.coordinator.clock.advance(MINUTE)
    expect(await enrol(makeHost(), short)).toMatchObject({ ok: false, code: 'token-refused' })
    const revoked = await join()
    await call(world.coordinator, `DELETE /api/v1/tokens/${revoked}`, { token: world.operator })
    expect(await enrol(makeHost(), revoked)).toMatchObject({ ok: false, code: 'token-refused' })
    expect(names()).toEqual([])
  })

  it('refuses a token whose creator has lost the right to create one', async () => {
    const person = await world.coordinator.token('operator', { owner: 'gone-tomorrow' })
    const made = await call(world.coordinator, 'POST /api/v1/tokens', { token: person, body: {} })
    await world.coordinator.context.db
      .updateTable('api_token')
      .set({ revoked_at: 1 })
      .where('owner', '=', 'gone-tomorrow')
      .execute()
    expect(await enrol(makeHost(), String((made.json['token'] as { id: string }).id))).toMatchObject({
      ok: false,
      code: 'token-refused',
    })
  })

  it('requires an admin to create a token for more than 50 hosts', async () => {
    expect((await makeLine({ count: 51 })).json).toMatchObject({ code: 'auth.forbidden' })
    const admin = await world.coordinator.token('admin')
    expect(
      (await call(world.coordinator, 'POST /api/v1/tokens', { token: admin, body: { count: 51 } })).status,
    ).toBe(201)
  })
})

describe('hosts pending approval', () => {
  const state = (): string | undefined => [...world.coordinator.context.world.hosts.values()][0]?.state

  it("marks a host as pending when it connects from outside the token's CIDRs", async () => {
    const id = await join({ count: 3, cidr: ['10.0.0.0/24', 'fd00::/64'] })
    expect(await enrol(makeHost(), id, '::ffff:10.0.0.9')).toMatchObject({ ok: true, state: 'active' })
    expect(await enrol(makeHost(), id, 'fd00::9')).toMatchObject({ ok: true, state: 'active' })
    expect(await enrol(makeHost(), id, '10.0.1.9')).toMatchObject({ ok: true, state: 'pending' })
  })

  it('keeps a host pending for a manual-approval token until it is approved by name', async () => {
    const host = makeHost()
    expect(await enrol(host, await join({ approve: 'manual' }))).toMatchObject({ ok: true, state: 'pending' })
    const shown = await call(world.coordinator, 'POST /api/v1/hosts/host-1/approve', {
      token: world.operator,
    })
    expect(shown.json).toMatchObject({ state: 'active' })
    expect(state()).toBe('active')
    expect(world.coordinator.hub.closed.get(host.nodeId)).toEqual([4409])
    expect(await resume(host)).toMatchObject({ ok: true, state: 'active' })
  })
})

const sha = (text: string): string => createHash('sha256').update(text).digest('hex')
const machine = (id: string, uuid: string): HelloFacts['machine'] => ({
  machineId: sha(id),
  productUuid: sha(uuid),
  macs: sha(uuid),
})

describe('detecting cloned and reinstalled machines', () => {
  it('enrols two hosts with a finding when only the machine-id matches', async () => {
    const id = await join({ count: 2 })
    await enrol(makeHost({ hostname: 'one', machine: machine('a', 'x') }), id)
    await enrol(makeHost({ hostname: 'two', machine: machine('a', 'y') }), id)
    expect([names(), findings('one'), findings('two')]).toEqual([['one', 'two'], [], ['host.same-machine']])
  })

  it('reports a reinstalled host when the same machine enrols with a new key', async () => {
    const id = await join({ count: 2 })
    await enrol(makeHost({ hostname: 'one', machine: machine('a', 'x') }), id)
    await enrol(makeHost({ hostname: 'one', machine: machine('a', 'x') }), id)
    expect([names(), findings('one-2')]).toEqual([['one', 'one-2'], ['host.reinstalled']])
  })

  it('detects a reinstalled host when the board has no product UUID', async () => {
    const id = await join({ count: 3 })
    const bare = { ...machine('a', 'x'), productUuid: null }
    await enrol(makeHost({ hostname: 'one', machine: bare }), id)
    await enrol(makeHost({ hostname: 'two', machine: { ...bare, macs: sha('y') } }), id)
    await enrol(makeHost({ hostname: 'one', machine: bare }), id)
    expect([findings('two'), findings('one-2')]).toEqual([
      ['host.same-machine'],
      ['host.reinstalled', 'host.same-machine'],
    ])
  })

  it("a replacement token transfers the old host's name and labels and revokes its key", async () => {
    const old = makeHost({ hostname: 'one', machine: machine('a', 'x') })
    await enrol(old, await join({ labels: { site: 'a' } }))
    const fresh = makeHost({ hostname: 'debian', machine: machine('a', 'x') })
    const id = await join({ replace: 'one', labels: { role: 'worker' } })
    expect(await enrol(fresh, id)).toMatchObject({ ok: true, nodeId: fresh.nodeId })
    expect([names(), findings('one')]).toEqual([['one'], []])
    expect([...world.coordinator.context.world.hosts.values()][0]?.labels).toEqual({
      site: 'a',
      role: 'worker',
    })
    expect(await resume(old)).toMatchObject({ ok: false, code: 'revoked' })
  })

  it('refuses to replace a connected or unknown host, or with a multi-use token', async () => {
    const old = makeHost({ hostname: 'one' })
    await enrol(old, await join())
    expect((await makeLine({ replace: 'two' })).json).toMatchObject({ code: 'resource.unknown' })
    expect((await makeLine({ replace: 'one', count: 2 })).json).toMatchObject({ code: 'request.invalid' })
    const id = await join({ replace: 'one' })
    const session = world.coordinator.hub.connect(old.nodeId)
    world.coordinator.events.onOpen?.(session)
    await world.coordinator.context.turn(() => Promise.resolve())
    expect((await makeLine({ replace: 'one' })).json).toMatchObject({ code: 'resource.conflict' })
    expect((await enrol(makeHost({ hostname: 'debian' }), id)).ok).toBe(true)
    expect(names()).toEqual(['one', 'one-2'])
  })

  it('reports a clone when one key alternates between two boots, and a rollback when the boot count drops', async () => {
    const host = makeHost({ hostname: 'one', bootCount: 5 })
    await enrol(host, await join())
    const open = async (bootId: string): Promise<void> => {
      world.coordinator.events.onOpen?.(world.coordinator.hub.connect(host.nodeId, { bootId }))
      await world.coordinator.context.turn(() => Promise.resolve())
    }
    await open('00000000-0000-4000-8000-00000000000a')
    await open('00000000-0000-4000-8000-00000000000b')
    expect(findings('one')).toEqual([])
    await open('00000000-0000-4000-8000-00000000000a')
    expect(findings('one')).toEqual(['host.clone'])
    expect(await resume({ ...host, facts: { ...host.facts, bootCount: 4 } })).toMatchObject({ ok: true })
    expect(findings('one')).toEqual(['host.clone', 'host.rolled-back'])
  })

  it.each<[string, Partial<HelloFacts>]>([
    ['boots', { bootCount: 4 }],
    ['orders', { journalHead: { count: 2, hash: null } }],
  ])('reports a rollback when a host has fewer %s, until the operator approves it', async (_, older) => {
    const host = makeHost({ hostname: 'one', bootCount: 5, journalHead: { count: 3, hash: null } })
    await enrol(host, await join())
    await resume(host)
    expect(findings('one')).toEqual([])
    const back = { ...host, facts: { ...host.facts, ...older } }
    await resume(back)
    await resume(back)
    expect(findings('one')).toEqual(['host.rolled-back'])
    expect(
      (await call(world.coordinator, 'POST /api/v1/hosts/one/approve', { token: world.operator })).json,
    ).toMatchObject({ state: 'active', findings: [] })
    await resume(back)
    expect(findings('one')).toEqual([])
  })
})

describe('a reconnecting host', () => {
  it('is admitted by its key, and refused if it was removed or is unknown', async () => {
    const host = makeHost({ hostname: 'one' })
    await enrol(host, await join())
    expect(await resume(host)).toMatchObject({ ok: true, nodeId: host.nodeId })
    expect(await resume(makeHost())).toMatchObject({ ok: false, code: 'unknown-node' })
    expect(
      (await call(world.coordinator, 'DELETE /api/v1/hosts/one', { token: world.operator })).json,
    ).toMatchObject({ state: 'revoked' })
    expect(await resume(host)).toMatchObject({ ok: false, code: 'revoked' })
    expect(names()).toEqual([])
    await enrol(makeHost({ hostname: 'one' }), await join())
    expect(names()).toEqual(['one'])
  })

  it("is admitted even when the coordinator's disk is full", async () => {
    const host = makeHost({ hostname: 'one' })
    const first = await enrol(host, await join())
    const health = async (): Promise<unknown> =>
      (await call(world.coordinator, 'GET /api/v1/health')).json['database']
    world.isFull = true
    expect([await resume(host), await health()]).toEqual([first, 'failed'])
    world.isFull = false
    expect([await resume(host), await health()]).toEqual([first, 'ok'])
  })

  it('is readmitted by its signed record when the database predates its enrolment', async () => {
    const host = makeHost({ hostname: 'one' })
    const claimed = { nodeId: host.nodeId, serial: 1, at: 5 } as never
    expect(await resume(host, claimed)).toMatchObject({ ok: true, nodeId: host.nodeId, enrolledAt: 5 })
    expect(names()).toEqual(['one'])
  })

  it('stays approved when its reports are processed concurrently with the approval', async () => {
    const host = makeHost({ hostname: 'one' })
    await enrol(host, await join({ approve: 'manual' }))
    const session = world.coordinator.hub.connect(host.nodeId, { state: 'pending' })
    const facts = { ageMs: 0, facts: BARE_TOLD, cluster: null }
    await Promise.all([
      world.coordinator.handlers.facts(session, facts, { id: 'f', waitedMs: 0 }),
      call(world.coordinator, 'POST /api/v1/hosts/one/approve', { token: world.operator }),
      world.coordinator.handlers.inventory(session, { ageMs: {}, sections: {} }, { id: 'i', waitedMs: 0 }),
    ])
    expect([...world.coordinator.context.world.hosts.values()][0]?.state).toBe('active')
  })
})
