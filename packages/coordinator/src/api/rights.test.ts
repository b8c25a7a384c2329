import { fastify } from 'fastify'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type ApiRole, hasRight, type Right, type Route, ROUTES } from '@drover/protocol'
import { makeToken, tokenText } from '@drover/protocol/node'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useRights } from './rights.ts'
import type { Api } from './types.ts'

const ROLES: readonly ApiRole[] = ['viewer', 'auditor', 'operator', 'admin']
const world = {} as {
  coordinator: TestCoordinator
  tokens: Record<ApiRole, string>
  bad: Record<string, string | undefined>
}

beforeAll(async () => {
  const coordinator = await startTestCoordinator()
  const { token, clock } = coordinator
  world.coordinator = coordinator
  world.tokens = {
    viewer: await token('viewer'),
    auditor: await token('auditor'),
    operator: await token('operator'),
    admin: await token('admin'),
  }
  world.bad = {
    'no token': undefined,
    'a join token': tokenText(makeToken('join')),
    'a token that nobody made': tokenText(makeToken('api')),
    'an expired token': await token('admin', { expiresAt: clock.now() }),
    'a revoked token': await token('admin', { revokedAt: clock.now() - 1 }),
    'a token with one letter changed': world.tokens.admin.replace(/.$/, (last) => (last === 'a' ? 'b' : 'a')),
  }
})
afterAll(() => world.coordinator.remove())

const pathOf = (url: string): string =>
  url
    .replace(':name', 'nobody')
    .replace(':sha256', 'a'.repeat(64))
    .replace('forecasts/:id', `forecasts/fc-${'a'.repeat(16)}`)
    .replace('runs/:id', `runs/run-${'a'.repeat(16)}`)
    .replace('requests/:id', `requests/req-${'a'.repeat(16)}`)
    .replace(':id', 'a'.repeat(10))

const routes: readonly Route[] = Object.values(ROUTES)

const ask = async ({ method, path }: Route, token?: string): Promise<number> => {
  // Advance the clock so that failed tokens don't hit the per-minute limit, which has its own test.
  world.coordinator.clock.advance(61_000)
  const line = `${method} ${pathOf(path)}` as 'GET /'
  return (
    await call(world.coordinator, line, {
      ...(token === undefined ? {} : { token }),
      ...(method === 'POST' ? { body: {} } : {}),
    })
  ).status
}

describe('every route', () => {
  it('is registered with the server', () => {
    const { app } = world.coordinator
    expect(routes.filter(({ method, path }) => !app.hasRoute({ method, url: path }))).toEqual([])
  })

  it('responds 401 without a valid token, unless the route is public', async () => {
    for (const route of routes) {
      for (const [what, token] of Object.entries(world.bad)) {
        const isRefused = (await ask(route, token)) === 401
        expect({ ...route, what, isRefused }).toEqual({ ...route, what, isRefused: route.right !== 'public' })
      }
    }
  })

  it("admits the roles that have the route's right, and responds 403 to the others", async () => {
    for (const route of routes.filter(({ gives, right }) => gives !== 'events' && right !== 'ticket')) {
      for (const role of ROLES) {
        // This route revokes the token that calls it, so use a fresh one.
        const isLast = route.method === 'DELETE' && route.path === '/api/v1/access/own'
        const token = isLast ? await world.coordinator.token(role) : world.tokens[role]
        const status = await ask(route, token)
        const answer = [401, 403].includes(status) ? status : 'let in'
        expect({ ...route, role, answer }).toEqual({
          ...route,
          role,
          answer: hasRight(role, route.right) ? 'let in' : 403,
        })
      }
    }
  })
})

describe('rights', () => {
  it('only admins have the secret and admin rights', () => {
    const rights: readonly Right[] = ['public', 'read', 'operate', 'secret', 'admin']
    expect(
      Object.fromEntries(ROLES.map((role) => [role, rights.filter((right) => hasRight(role, right))])),
    ).toEqual({
      viewer: ['public', 'read'],
      auditor: ['public', 'read'],
      operator: ['public', 'read', 'operate'],
      admin: ['public', 'read', 'operate', 'secret', 'admin'],
    })
  })

  it("startup fails for a route that isn't in the route table", () => {
    const app = fastify() as unknown as Api
    useRights(app, world.coordinator.context)
    expect(() => app.get('/forgotten', () => 'hello')).toThrow('GET /forgotten is not in the table of routes')
  })
})

describe('failed tokens', () => {
  it('blocks an address for 15 minutes after twenty failures, even for a valid token', async () => {
    const { coordinator, tokens } = world
    coordinator.clock.advance(61_000)
    const statuses: number[] = []
    for (let count = 0; count < 21; count += 1)
      statuses.push((await call(coordinator, 'GET /api/v1/hosts', { token: 'drvp1_x' })).status)
    expect(statuses).toEqual([...Array.from({ length: 20 }, () => 401), 429])
    const blocked = await call(coordinator, 'GET /api/v1/hosts', { token: tokens.admin })
    expect(blocked.json).toMatchObject({ code: 'request.rate' })
    expect(blocked.headers['retry-after']).toBe('900')
    coordinator.clock.advance(899_000)
    expect(
      (await call(coordinator, 'GET /api/v1/hosts', { token: tokens.admin })).headers['retry-after'],
    ).toBe('1')
    expect((await call(coordinator, 'GET /api/v1/health')).status).toBe(200)
    coordinator.clock.advance(1_001)
    expect((await call(coordinator, 'GET /api/v1/hosts', { token: tokens.admin })).status).toBe(200)
  })
})
