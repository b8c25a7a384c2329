import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createMessage } from '@drover/protocol'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolServerAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { eventually } from '@drover/test/kit/wire/eventually.ts'

const DAY = 86_400_000
const fixture = {} as { coordinator: TestCoordinator; admin: string }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.admin = await fixture.coordinator.token('admin', {
    expiresAt: fixture.coordinator.clock.now() + 90 * DAY,
  })
})
afterEach(() => fixture.coordinator.remove())

type CreatedToken = {
  readonly token: string
  readonly access: { readonly id: string; readonly expiresAt: number }
}
const postToken = (body: object, token = fixture.admin): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'POST /api/v1/access', { token, body })
const createToken = async (body: object, token = fixture.admin): Promise<CreatedToken> => {
  const answer = await postToken(body, token)
  expect(answer).toMatchObject({ status: 201 })
  return answer.json as unknown as CreatedToken
}
const own = (token: string): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'GET /api/v1/access/own', { token })
const remove = async (id: string, token = fixture.admin): Promise<number> =>
  (await callApi(fixture.coordinator, `DELETE /api/v1/tokens/${id}`, { token })).status
const beginCluster = async (): Promise<void> => {
  await enrolServerAndWorker(fixture.coordinator)
  const { json } = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', {
    token: fixture.admin,
    body: { spec: SMALL_SPEC },
  })
  const approve = `POST /api/v1/forecasts/${String(json['id'])}/approve` as const
  await callApi(fixture.coordinator, approve, { token: fixture.admin, body: { hash: json['hash'] } })
}

describe('creating an API token', () => {
  it('a new API token has the requested role, owner and lifetime', async () => {
    const { token, access } = await createToken({ role: 'viewer', name: 'anna', forMinutes: 60 })
    const now = fixture.coordinator.clock.now()
    expect((await own(token)).json).toEqual({
      id: access.id,
      name: 'anna',
      role: 'viewer',
      cluster: null,
      createdBy: 'admin-person',
      createdAt: now,
      expiresAt: now + 3_600_000,
      revokedAt: null,
    })
    expect((await postToken({ role: 'viewer' }, token)).status).toBe(403)
    fixture.coordinator.clock.advance(3_600_000)
    expect((await own(token)).status).toBe(401)
  })

  it("a new API token can't have a higher role or a later expiry than the caller's token", async () => {
    const operator = await fixture.coordinator.token('operator')
    expect((await postToken({ role: 'admin' }, operator)).status).toBe(403)
    expect((await postToken({ role: 'viewer', forMinutes: 1441 }, operator)).json).toMatchObject({
      code: 'auth.forbidden',
      message: expect.stringContaining('your own token expires on') as string,
    })
    const { access } = await createToken({ role: 'operator' }, operator)
    expect(access.expiresAt).toBe(fixture.coordinator.clock.now() + DAY)
    expect((await createToken({ role: 'admin' })).access.expiresAt).toBe(
      fixture.coordinator.clock.now() + 30 * DAY,
    )
  })

  it("a token's cluster must exist, and a cluster-scoped token creates tokens only for its own cluster", async () => {
    expect((await postToken({ role: 'viewer', cluster: 'home' })).status).toBe(404)
    await beginCluster()
    const { token } = await createToken({ role: 'admin', cluster: 'home' })
    expect((await postToken({ role: 'viewer', cluster: 'other' }, token)).status).toBe(403)
    expect((await createToken({ role: 'viewer' }, token)).access).toMatchObject({ cluster: 'home' })
  })

  it("a new API token can't have an invalid name or one that belongs to another user", async () => {
    const operator = await fixture.coordinator.token('operator')
    await createToken({ role: 'viewer', name: 'anna' })
    expect((await postToken({ role: 'viewer', name: 'Anna' }, operator)).status).toBe(409)
    await createToken({ role: 'viewer', name: 'ci' }, operator)
    await createToken({ role: 'viewer', name: 'ci' }, operator)
    for (const name of ['', 'a b', 'аdmin', '../x', 'host one', 'x'.repeat(64)])
      expect([name, (await postToken({ role: 'viewer', name })).status]).toEqual([name, 400])
  })
})

describe('revoking an API token', () => {
  it('revoking a token takes effect at once, and operators can revoke only tokens they own or created', async () => {
    const operator = await fixture.coordinator.token('operator')
    const mine = await createToken({ role: 'viewer', name: 'ci' }, operator)
    const other = await createToken({ role: 'viewer' })
    expect([await remove(other.access.id, operator), await remove(mine.access.id, operator)]).toEqual([
      404, 200,
    ])
    expect([(await own(mine.token)).status, (await own(other.token)).status]).toEqual([401, 200])
    expect([await remove(mine.access.id), await remove(other.access.id)]).toEqual([404, 200])
  })
})

describe('an open event stream', () => {
  const follow = async (token: string): Promise<{ text: string; isOver: boolean }> => {
    const { app } = fixture.coordinator
    if (!app.server.listening) await app.listen({ host: '127.0.0.1', port: 0 })
    const reader = { text: '', isOver: false }
    const asked = request({
      host: '127.0.0.1',
      port: (app.server.address() as AddressInfo).port,
      path: '/api/v1/events',
      rejectUnauthorized: false,
      headers: { host: '127.0.0.1', authorization: `Bearer ${token}` },
    })
    const end = (): void => void (reader.isOver = true)
    asked.on('error', end)
    asked.on('response', (answer) => {
      answer.on('error', end).on('close', end)
      answer.setEncoding('utf8').on('data', (chunk: string) => (reader.text += chunk))
    })
    asked.end()
    await eventually('the stream is open', () => reader.text.startsWith(': drover'))
    return reader
  }

  it('an event stream closes when its token is revoked, while other streams continue', async () => {
    const { token, access } = await createToken({ role: 'viewer' })
    const gone = await follow(token)
    const stays = await follow(fixture.admin)
    await remove(access.id)
    await eventually('it has ended', () => gone.isOver)
    await eventually('the other one is told', () => stays.text.includes('token.ended'))
    expect(stays.isOver).toBe(false)
  })

  it('an event stream closes when its token expires', async () => {
    const token = await fixture.coordinator.token('viewer', {
      expiresAt: fixture.coordinator.clock.now() + 500,
    })
    const reader = await follow(token)
    fixture.coordinator.clock.advance(500)
    expect(await eventually('it has ended', () => reader.isOver)).toBe(true)
  })

  it('an event stream sends a cluster-scoped token only the events of that cluster and its hosts', async () => {
    await beginCluster()
    const { token } = await createToken({ role: 'viewer', cluster: 'home' })
    const reader = await follow(token)
    const emit = (options: { host?: string; cluster?: string }, mark: string): Promise<void> =>
      fixture.coordinator.context.emitEvent({
        at: 1,
        ...options,
        said: createMessage('host.online', { host: mark }),
      })
    await emit({}, 'site')
    await emit({ host: 'node-9' }, 'free')
    await emit({ cluster: 'other' }, 'elsewhere')
    await emit({ host: 'node-1' }, 'member')
    await emit({ cluster: 'home' }, 'cluster')
    await eventually('the last one came', () => reader.text.includes('"cluster"}'))
    expect([...reader.text.matchAll(/"args":\{"host":"(\w+)"\}/g)].map(([, mark]) => mark)).toEqual([
      'member',
      'cluster',
    ])
  })
})

describe("rotating the caller's own token", () => {
  it.each([true, undefined])('neither adds nor removes the ssh right: %s', async (ssh) => {
    const { token } = await createToken({ role: 'admin', ssh })
    const { json } = await callApi(fixture.coordinator, 'POST /api/v1/access/own/rotation', { token })
    expect((json['access'] as { ssh?: true }).ssh).toBe(ssh)
  })

  it('a rotated API token keeps its role and expiry, and the old one works until it is revoked', async () => {
    const { token, access } = await createToken({ role: 'viewer', name: 'anna', forMinutes: 60 })
    fixture.coordinator.clock.advance(60_000)
    const answer = await callApi(fixture.coordinator, 'POST /api/v1/access/own/rotation', { token })
    const twin = answer.json as unknown as CreatedToken
    expect([answer.status, twin.access.expiresAt, twin.access.id === access.id]).toEqual([
      201,
      access.expiresAt,
      false,
    ])
    expect((await own(token)).status).toBe(200)
    expect((await callApi(fixture.coordinator, 'DELETE /api/v1/access/own', { token })).status).toBe(200)
    expect([(await own(token)).status, (await own(twin.token)).json['role']]).toEqual([401, 'viewer'])
  })
})
