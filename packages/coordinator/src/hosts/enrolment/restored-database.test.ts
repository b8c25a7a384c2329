import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { type JoinTokenBody } from '@drover/protocol'
import { type AdmissionDecision, parseToken, toBase64Url } from '@drover/protocol/node'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { copyDatabaseManually, replaceDatabaseManually } from '@drover/test/kit/coordinator/restore-backup.ts'
import { buildAuthenticatedHello } from '@drover/test/kit/wire/greeting.ts'
import { createTestHost, type TestHost } from '@drover/test/kit/wire/identity.ts'

const fixture = {} as { coordinator: TestCoordinator; admin: string; id: string }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.admin = await fixture.coordinator.token('admin')
})
afterEach(() => fixture.coordinator.remove())

const request = (line: Parameters<typeof callApi>[1], body?: object) =>
  callApi(fixture.coordinator, line, { token: fixture.admin, ...(body === undefined ? {} : { body }) })
const makeToken = async (body: Partial<JoinTokenBody> = {}): Promise<string> => {
  const parsed = parseToken(
    'join',
    /drvj1_\S+/.exec(String((await request('POST /api/v1/tokens', body)).json['line']))?.[0] ?? '',
  )
  if (!parsed.ok) throw new Error('no token in the line')
  return parsed.token.id
}
const enrol = async (host: TestHost, body: Partial<JoinTokenBody> = {}): Promise<AdmissionDecision> =>
  fixture.coordinator.decide.enrol({ ...buildAuthenticatedHello(host), tokenId: await makeToken(body) })
/** Reconnects a host with the enrolment record from its last ACCEPT message. */
const reconnect = (host: TestHost, last: AdmissionDecision): Promise<AdmissionDecision> => {
  if (!last.ok) throw new Error('was never let in')
  const { nodeId, serial, enrolledAt: at } = last
  const claimed = { nodeId, serial, at, nodePub: toBase64Url(host.node.publicKey) }
  return fixture.coordinator.decide.resume({ ...buildAuthenticatedHello(host), claimed })
}
const backUpDatabase = async (): Promise<void> => {
  await copyDatabaseManually(fixture)
}
const restoreDatabase = (): Promise<void> =>
  replaceDatabaseManually(fixture, join(fixture.coordinator.root, 'older.db'))

it('after a database restore, only active hosts with no role limit are readmitted without approval', async () => {
  await backUpDatabase()
  const cases = { free: {}, waits: { approve: 'manual' }, limited: { role: 'agent' }, removed: {} } as const
  const hosts = await Promise.all(
    Object.entries(cases).map(async ([hostname, body]) => {
      const host = createTestHost({ hostname })
      return { hostname, host, last: await enrol(host, body) }
    }),
  )
  expect(await request('DELETE /api/v1/hosts/removed')).toMatchObject({ status: 200 })
  await restoreDatabase()
  const after = await Promise.all(
    hosts.map(async ({ hostname, host, last }) => {
      const decision = await reconnect(host, last)
      return [hostname, decision.ok ? decision.state : decision.code]
    }),
  )
  expect(Object.fromEntries(after)).toEqual({
    free: 'active',
    waits: 'pending',
    limited: 'pending',
    removed: 'revoked',
  })
})

it('removed hosts and revoked tokens stay invalid after restoring an earlier database backup', async () => {
  const host = createTestHost({ hostname: 'one' })
  const last = await enrol(host)
  const join = await makeToken({ count: 5 })
  const other = await request('POST /api/v1/access', { name: 'anna', role: 'viewer' })
  await backUpDatabase()
  await request('DELETE /api/v1/hosts/one')
  const { token, access } = other.json as { token: string; access: { id: string } }
  for (const id of [join, access.id])
    expect(await request(`DELETE /api/v1/tokens/${id}`)).toMatchObject({ status: 200 })
  await restoreDatabase()
  expect((await request('GET /api/v1/hosts')).json).toEqual([])
  expect(await reconnect(host, last)).toMatchObject({ ok: false, code: 'revoked' })
  expect(
    await fixture.coordinator.decide.enrol({ ...buildAuthenticatedHello(createTestHost()), tokenId: join }),
  ).toMatchObject({
    ok: false,
  })
  expect((await callApi(fixture.coordinator, 'GET /api/v1/hosts', { token })).status).toBe(401)
})
