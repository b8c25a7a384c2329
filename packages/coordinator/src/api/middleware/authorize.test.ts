import { fastify } from 'fastify'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type ApiRole, hasPermission, type Permission, type Route, ROUTES } from '@drover/protocol'
import { generateToken, formatToken } from '@drover/protocol/node'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useAuthorization } from './authorize.ts'
import type { Api } from '../types.ts'

const ROLES: readonly ApiRole[] = ['viewer', 'auditor', 'operator', 'admin']
const fixture = {} as {
  coordinator: TestCoordinator
  tokens: Record<ApiRole, string>
  bad: Record<string, string | undefined>
}

beforeAll(async () => {
  const coordinator = await startTestCoordinator()
  const { token, clock } = coordinator
  fixture.coordinator = coordinator
  // Each request advances the clock by a minute.
  const longLived = { expiresAt: clock.now() + 365 * 86_400_000 }
  fixture.tokens = {
    viewer: await token('viewer', longLived),
    auditor: await token('auditor', longLived),
    operator: await token('operator', longLived),
    admin: await token('admin', longLived),
  }
  fixture.bad = {
    'no token': undefined,
    'a join token': formatToken(generateToken('join')),
    'a token that nobody made': formatToken(generateToken('api')),
    'an expired token': await token('admin', { expiresAt: clock.now() }),
    'a revoked token': await token('admin', { revokedAt: clock.now() - 1 }),
    'a token with one letter changed': fixture.tokens.admin.replace(/.$/, (last) =>
      last === 'a' ? 'b' : 'a',
    ),
  }
})
afterAll(() => fixture.coordinator.remove())

const pathOf = (url: string): string =>
  url
    .replace(':name', 'nobody')
    .replace(':sha256', 'a'.repeat(64))
    .replace('forecasts/:id', `forecasts/fc-${'a'.repeat(16)}`)
    .replace('runs/:id', `runs/run-${'a'.repeat(16)}`)
    .replace('requests/:id', `requests/req-${'a'.repeat(16)}`)
    .replace(':id', 'a'.repeat(10))

const routes: readonly Route[] = Object.values(ROUTES)

const statusOf = async ({ method, path }: Route, token?: string): Promise<number> => {
  // Advance the clock so that failed tokens don't hit the per-minute limit, which has its own test.
  fixture.coordinator.clock.advance(61_000)
  const line = `${method} ${pathOf(path)}` as 'GET /'
  return (
    await callApi(fixture.coordinator, line, {
      ...(token === undefined ? {} : { token }),
      ...(method === 'POST' ? { body: {} } : {}),
    })
  ).status
}

describe('every route', () => {
  it('every route in the route table is registered with the server', () => {
    const { app } = fixture.coordinator
    expect(routes.filter(({ method, path }) => !app.hasRoute({ method, url: path }))).toEqual([])
  })

  it("every route that isn't public responds 401 without a valid token", async () => {
    for (const route of routes) {
      for (const [what, token] of Object.entries(fixture.bad)) {
        const isRefused = (await statusOf(route, token)) === 401
        expect({ ...route, what, isRefused }).toEqual({ ...route, what, isRefused: route.right !== 'public' })
      }
    }
  })

  it('every route admits the roles that have its permission, and responds 403 to the others', async () => {
    for (const route of routes.filter(({ gives, right }) => gives !== 'events' && right !== 'ticket')) {
      for (const role of ROLES) {
        // This route revokes the token that calls it, so use a fresh one.
        const isLast = route.method === 'DELETE' && route.path === '/api/v1/access/own'
        const token = isLast ? await fixture.coordinator.token(role) : fixture.tokens[role]
        const status = await statusOf(route, token)
        const answer = [401, 403].includes(status) ? status : 'let in'
        expect({ ...route, role, answer }).toEqual({
          ...route,
          role,
          answer: hasPermission(role, route.right) ? 'let in' : 403,
        })
      }
    }
  })
})

describe('rights', () => {
  it('only the admin role has the "secret" and "admin" permissions', () => {
    const rights: readonly Permission[] = ['public', 'read', 'operate', 'secret', 'admin']
    expect(
      Object.fromEntries(ROLES.map((role) => [role, rights.filter((right) => hasPermission(role, right))])),
    ).toEqual({
      viewer: ['public', 'read'],
      auditor: ['public', 'read'],
      operator: ['public', 'read', 'operate'],
      admin: ['public', 'read', 'operate', 'secret', 'admin'],
    })
  })

  it("startup fails for a route that isn't in the route table", () => {
    const app = fastify() as unknown as Api
    useAuthorization(app, fixture.coordinator.context)
    expect(() => app.get('/forgotten', () => 'hello')).toThrow('GET /forgotten is not in the route table')
  })
})

describe('failed tokens', () => {
  it('the API blocks an address for 15 minutes after 20 failed logins, even with a valid token', async () => {
    const { coordinator, tokens } = fixture
    coordinator.clock.advance(61_000)
    const statuses: number[] = []
    for (let count = 0; count < 21; count += 1)
      statuses.push((await callApi(coordinator, 'GET /api/v1/hosts', { token: 'drvp1_x' })).status)
    expect(statuses).toEqual([...Array.from({ length: 20 }, () => 401), 429])
    const blocked = await callApi(coordinator, 'GET /api/v1/hosts', { token: tokens.admin })
    expect(blocked.json).toMatchObject({ code: 'request.rate' })
    expect(blocked.headers['retry-after']).toBe('900')
    coordinator.clock.advance(899_000)
    expect(
      (await callApi(coordinator, 'GET /api/v1/hosts', { token: tokens.admin })).headers['retry-after'],
    ).toBe('1')
    expect((await callApi(coordinator, 'GET /api/v1/health')).status).toBe(200)
    coordinator.clock.advance(1_001)
    expect((await callApi(coordinator, 'GET /api/v1/hosts', { token: tokens.admin })).status).toBe(200)
  })
})
