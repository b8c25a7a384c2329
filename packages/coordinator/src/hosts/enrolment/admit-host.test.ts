import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { DEFAULT_REPORTED_FACTS, type JoinTokenBody } from '@drover/protocol'
import type { HelloFacts } from '@drover/protocol/wire'
import { type AdmissionDecision, type EnrolHello, parseToken } from '@drover/protocol/node'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { buildAuthenticatedHello } from '@drover/test/kit/wire/greeting.ts'
import { createTestHost, type TestHost } from '@drover/test/kit/wire/identity.ts'

const MINUTE = 60_000
const fixture = {} as { coordinator: TestCoordinator; operator: string; isFull: boolean }

beforeEach(async () => {
  fixture.isFull = false
  fixture.coordinator = await startTestCoordinator({
    onCommit: () => {
      if (fixture.isFull) throw Object.assign(new Error('full'), { code: 'SQLITE_FULL' })
    },
  })
  fixture.operator = await fixture.coordinator.token('operator')
})
afterEach(() => fixture.coordinator.remove())

const postJoinToken = (body: Partial<JoinTokenBody> = {}): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'POST /api/v1/tokens', { token: fixture.operator, body })

/** Creates a join command and returns the ID of its token. */
const createJoinToken = async (body: Partial<JoinTokenBody> = {}): Promise<string> => {
  const made = await postJoinToken(body)
  expect(made).toMatchObject({ status: 201 })
  const parsed = parseToken('join', /drvj1_\S+/.exec(String(made.json['line']))?.[0] ?? '')
  if (!parsed.ok) throw new Error('no token in the line')
  return parsed.token.id
}

const greeting = (host: TestHost, tokenId: string, from?: string): EnrolHello => ({
  ...buildAuthenticatedHello(host, from === undefined ? {} : { from }),
  tokenId,
})
const enrol = (host: TestHost, tokenId: string, from?: string): Promise<AdmissionDecision> =>
  fixture.coordinator.decide.enrol(greeting(host, tokenId, from))
const resume = (
  host: TestHost,
  claimed: Parameters<TestCoordinator['decide']['resume']>[0]['claimed'] = null,
): Promise<AdmissionDecision> => {
  const { tokenId: _, ...rest } = greeting(host, '')
  return fixture.coordinator.decide.resume({ ...rest, claimed })
}
const names = (): string[] =>
  [...fixture.coordinator.context.state.hosts.values()].map((host) => host.name).toSorted()
const findings = (name: string): string[] =>
  [...fixture.coordinator.context.state.hosts.values()]
    .filter((host) => host.name === name)
    .flatMap((host) => host.findings.map((message) => message.code))

describe('a single-use join token', () => {
  it('a single-use join token admits exactly one of 200 concurrent hosts', async () => {
    const id = await createJoinToken()
    const decisions = await Promise.all(Array.from({ length: 200 }, () => enrol(createTestHost(), id)))
    expect(decisions.filter((decision) => decision.ok)).toHaveLength(1)
    expect(new Set(decisions.flatMap((decision) => (decision.ok ? [] : [decision.code])))).toEqual(
      new Set(['token-refused']),
    )
    expect(fixture.coordinator.context.state.hosts.size).toBe(1)
  })

  it('a host that repeats its enrolment consumes only one use of the join token', async () => {
    const id = await createJoinToken({ count: 2 })
    const host = createTestHost()
    const first = await enrol(host, id)
    expect(await enrol(host, id)).toEqual(first)
    expect((await enrol(createTestHost(), id)).ok).toBe(true)
    fixture.coordinator.clock.advance(60 * MINUTE)
    expect(await enrol(host, id)).toEqual(first)
    expect(await enrol(host, await createJoinToken())).toEqual(first)
    expect(await enrol(createTestHost(), id)).toMatchObject({ ok: false, code: 'token-refused' })
  })
})

describe('a join token with 20 uses', () => {
  it('a join token with 20 uses admits exactly 20 of 200 hosts, each under a unique name', async () => {
    const id = await createJoinToken({ count: 20 })
    const decisions = await Promise.all(
      Array.from({ length: 200 }, () => enrol(createTestHost({ hostname: 'debian' }), id)),
    )
    expect(decisions.filter((decision) => decision.ok)).toHaveLength(20)
    expect(names()).toEqual(
      ['debian', ...Array.from({ length: 19 }, (_, index) => `debian-${String(index + 2)}`)].toSorted(),
    )
  })
})

describe('join token validation', () => {
  it('enrolment is refused with an unknown, expired or revoked join token', async () => {
    expect(await enrol(createTestHost(), 'aaaaaaaaaa')).toMatchObject({ ok: false, code: 'token-refused' })
    const short = await createJoinToken({ forMinutes: 1 })
    fixture.coordinator.clock.advance(MINUTE)
    expect(await enrol(createTestHost(), short)).toMatchObject({ ok: false, code: 'token-refused' })
    const revoked = await createJoinToken()
    await callApi(fixture.coordinator, `DELETE /api/v1/tokens/${revoked}`, { token: fixture.operator })
    expect(await enrol(createTestHost(), revoked)).toMatchObject({ ok: false, code: 'token-refused' })
    expect(names()).toEqual([])
  })

  it("a join token is refused once its creator's API token has been revoked", async () => {
    const person = await fixture.coordinator.token('operator', { owner: 'gone-tomorrow' })
    const made = await callApi(fixture.coordinator, 'POST /api/v1/tokens', { token: person, body: {} })
    await fixture.coordinator.context.db
      .updateTable('api_token')
      .set({ revoked_at: 1 })
      .where('owner', '=', 'gone-tomorrow')
      .execute()
    expect(await enrol(createTestHost(), String((made.json['token'] as { id: string }).id))).toMatchObject({
      ok: false,
      code: 'token-refused',
    })
  })

  it('only an admin can create a join token for more than 50 hosts', async () => {
    expect((await postJoinToken({ count: 51 })).json).toMatchObject({ code: 'auth.forbidden' })
    const admin = await fixture.coordinator.token('admin')
    expect(
      (await callApi(fixture.coordinator, 'POST /api/v1/tokens', { token: admin, body: { count: 51 } }))
        .status,
    ).toBe(201)
  })
})

describe('hosts pending approval', () => {
  const state = (): string | undefined => [...fixture.coordinator.context.state.hosts.values()][0]?.state

  it("a host needs approval when it enrols from outside the join token's CIDRs", async () => {
    const id = await createJoinToken({ count: 3, cidr: ['10.0.0.0/24', 'fd00::/64'] })
    expect(await enrol(createTestHost(), id, '::ffff:10.0.0.9')).toMatchObject({ ok: true, state: 'active' })
    expect(await enrol(createTestHost(), id, 'fd00::9')).toMatchObject({ ok: true, state: 'active' })
    expect(await enrol(createTestHost(), id, '10.0.1.9')).toMatchObject({ ok: true, state: 'pending' })
  })

  it('a host that enrols with a manual-approval join token stays pending until it is approved', async () => {
    const host = createTestHost()
    expect(await enrol(host, await createJoinToken({ approve: 'manual' }))).toMatchObject({
      ok: true,
      state: 'pending',
    })
    const shown = await callApi(fixture.coordinator, 'POST /api/v1/hosts/host-1/approve', {
      token: fixture.operator,
    })
    expect(shown.json).toMatchObject({ state: 'active' })
    expect(state()).toBe('active')
    expect(fixture.coordinator.hub.closed.get(host.nodeId)).toEqual([4409])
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
  it('two hosts that share only their machine-id both enrol, and the second gets a warning', async () => {
    const id = await createJoinToken({ count: 2 })
    await enrol(createTestHost({ hostname: 'one', machine: machine('a', 'x') }), id)
    await enrol(createTestHost({ hostname: 'two', machine: machine('a', 'y') }), id)
    expect([names(), findings('one'), findings('two')]).toEqual([['one', 'two'], [], ['host.same-machine']])
  })

  it('the warning about a clone has its name, and ends once it has its own machine-id', async () => {
    const id = await createJoinToken({ count: 2 })
    const clone = createTestHost({ hostname: 'pi', machine: machine('a', 'y') })
    await enrol(createTestHost({ hostname: 'pi', machine: machine('a', 'x') }), id)
    await enrol(clone, id)
    const shown = async () =>
      (await callApi(fixture.coordinator, 'GET /api/v1/hosts/pi-2', { token: fixture.operator })).json[
        'findings'
      ]
    expect(await shown()).toMatchObject([{ args: { host: 'pi-2', other: 'pi' } }])
    await resume({ ...clone, facts: { ...clone.facts, machine: machine('b', 'y') } })
    expect(await shown()).toEqual([])
  })

  it('a machine that enrols again with a new key is reported as reinstalled', async () => {
    const id = await createJoinToken({ count: 2 })
    await enrol(createTestHost({ hostname: 'one', machine: machine('a', 'x') }), id)
    await enrol(createTestHost({ hostname: 'one', machine: machine('a', 'x') }), id)
    expect([names(), findings('one-2')]).toEqual([['one', 'one-2'], ['host.reinstalled']])
  })

  it('a reinstalled host is detected even when its board has no product UUID', async () => {
    const id = await createJoinToken({ count: 3 })
    const bare = { ...machine('a', 'x'), productUuid: null }
    await enrol(createTestHost({ hostname: 'one', machine: bare }), id)
    await enrol(createTestHost({ hostname: 'two', machine: { ...bare, macs: sha('y') } }), id)
    await enrol(createTestHost({ hostname: 'one', machine: bare }), id)
    expect([findings('two'), findings('one-2')]).toEqual([
      ['host.same-machine'],
      ['host.reinstalled', 'host.same-machine'],
    ])
  })

  it("a --replace join token gives the new host the old one's name and labels, and revokes the old key", async () => {
    const old = createTestHost({ hostname: 'one', machine: machine('a', 'x') })
    await enrol(old, await createJoinToken({ labels: { site: 'a' } }))
    const fresh = createTestHost({ hostname: 'debian', machine: machine('a', 'x') })
    const id = await createJoinToken({ replace: 'one', labels: { role: 'worker' } })
    expect(await enrol(fresh, id)).toMatchObject({ ok: true, nodeId: fresh.nodeId })
    expect([names(), findings('one')]).toEqual([['one'], []])
    expect([...fixture.coordinator.context.state.hosts.values()][0]?.labels).toEqual({
      site: 'a',
      role: 'worker',
    })
    expect(await resume(old)).toMatchObject({ ok: false, code: 'revoked' })
  })

  it('a --replace join token is refused for a connected or unknown host, or with more than one use', async () => {
    const old = createTestHost({ hostname: 'one' })
    await enrol(old, await createJoinToken())
    expect((await postJoinToken({ replace: 'two' })).json).toMatchObject({ code: 'resource.unknown' })
    expect((await postJoinToken({ replace: 'one', count: 2 })).json).toMatchObject({
      code: 'request.invalid',
    })
    const id = await createJoinToken({ replace: 'one' })
    const session = fixture.coordinator.hub.connect(old.nodeId)
    fixture.coordinator.events.onOpen?.(session)
    await fixture.coordinator.context.withLock(() => Promise.resolve())
    expect((await postJoinToken({ replace: 'one' })).json).toMatchObject({ code: 'resource.conflict' })
    expect((await enrol(createTestHost({ hostname: 'debian' }), id)).ok).toBe(true)
    expect(names()).toEqual(['one', 'one-2'])
  })

  it('a host is flagged as cloned if two boot IDs alternate, and as rolled back if its boot count drops', async () => {
    const host = createTestHost({ hostname: 'one', bootCount: 5 })
    await enrol(host, await createJoinToken())
    const open = async (bootId: string): Promise<void> => {
      fixture.coordinator.events.onOpen?.(fixture.coordinator.hub.connect(host.nodeId, { bootId }))
      await fixture.coordinator.context.withLock(() => Promise.resolve())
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
  ])(
    'a host that reports fewer %s than before is flagged as rolled back until it is approved',
    async (_, older) => {
      const host = createTestHost({ hostname: 'one', bootCount: 5, journalHead: { count: 3, hash: null } })
      await enrol(host, await createJoinToken())
      await resume(host)
      expect(findings('one')).toEqual([])
      const back = { ...host, facts: { ...host.facts, ...older } }
      await resume(back)
      await resume(back)
      expect(findings('one')).toEqual(['host.rolled-back'])
      expect(
        (await callApi(fixture.coordinator, 'POST /api/v1/hosts/one/approve', { token: fixture.operator }))
          .json,
      ).toMatchObject({ state: 'active', findings: [] })
      await resume(back)
      expect(findings('one')).toEqual([])
    },
  )
})

describe('a reconnecting host', () => {
  it('a reconnecting host is admitted by its key, and refused if it was removed or is unknown', async () => {
    const host = createTestHost({ hostname: 'one' })
    await enrol(host, await createJoinToken())
    expect(await resume(host)).toMatchObject({ ok: true, nodeId: host.nodeId })
    expect(await resume(createTestHost())).toMatchObject({ ok: false, code: 'unknown-node' })
    expect(
      (await callApi(fixture.coordinator, 'DELETE /api/v1/hosts/one', { token: fixture.operator })).json,
    ).toMatchObject({ state: 'revoked' })
    expect(await resume(host)).toMatchObject({ ok: false, code: 'revoked' })
    expect(names()).toEqual([])
    await enrol(createTestHost({ hostname: 'one' }), await createJoinToken())
    expect(names()).toEqual(['one'])
  })

  it("a reconnecting host is admitted even when the coordinator's disk is full", async () => {
    const host = createTestHost({ hostname: 'one' })
    const first = await enrol(host, await createJoinToken())
    const health = async (): Promise<unknown> =>
      (await callApi(fixture.coordinator, 'GET /api/v1/health')).json['database']
    // Only a host that has changed is written at once.
    const resumeFrom = (from: string) =>
      fixture.coordinator.decide.resume({ ...buildAuthenticatedHello(host, { from }), claimed: null })
    fixture.isFull = true
    expect([await resumeFrom('10.0.0.98'), await health()]).toEqual([first, 'failed'])
    fixture.isFull = false
    expect([await resumeFrom('10.0.0.99'), await health()]).toEqual([first, 'ok'])
  })

  it('a host missing from a restored database is readmitted by its signed enrolment record', async () => {
    const host = createTestHost({ hostname: 'one' })
    const claimed = { nodeId: host.nodeId, serial: 1, at: 5 } as never
    expect(await resume(host, claimed)).toMatchObject({ ok: true, nodeId: host.nodeId, enrolledAt: 5 })
    expect(names()).toEqual(['one'])
  })

  it('a host stays approved when its reports are processed concurrently with the approval', async () => {
    const host = createTestHost({ hostname: 'one' })
    await enrol(host, await createJoinToken({ approve: 'manual' }))
    const session = fixture.coordinator.hub.connect(host.nodeId, { state: 'pending' })
    const facts = { ageMs: 0, facts: DEFAULT_REPORTED_FACTS, cluster: null }
    await Promise.all([
      fixture.coordinator.handlers.facts(session, facts, { id: 'f', waitedMs: 0 }),
      callApi(fixture.coordinator, 'POST /api/v1/hosts/one/approve', { token: fixture.operator }),
      fixture.coordinator.handlers.inventory(session, { ageMs: {}, sections: {} }, { id: 'i', waitedMs: 0 }),
    ])
    expect([...fixture.coordinator.context.state.hosts.values()][0]?.state).toBe('active')
  })
})
