import { type Route, ROUTES } from '@drover/protocol'
import { isForPage } from '@drover/protocol/routes'
import { call, type TestCall } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { linkFor, signIn } from '@drover/test/kit/coordinator/sign-in.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it, onTestFinished } from 'vitest'
import { API_LIMITS } from './limits.ts'

const MINUTE = 60_000
const world = useSite()
const statusOf = async (
  about: TestCall,
  line: Parameters<typeof call>[1] = 'GET /api/v1/live',
): Promise<number> => (await call(world.coordinator, line, about)).status
const trade = (link: string) => call(world.coordinator, 'POST /api/v1/session', { body: { link } })

it('a sign-in link works once and expires after a minute', async () => {
  const [first, second] = [
    await linkFor(world.coordinator, world.admin),
    await linkFor(world.coordinator, world.admin),
  ]
  expect((await trade(first)).headers['set-cookie']).toMatch(
    /^__Host-drover=[\w-]{43}; Max-Age=43200; Path=\/; Secure; HttpOnly; SameSite=Strict$/,
  )
  expect((await trade(first)).json['code']).toBe('session.link')
  world.coordinator.clock.advance(MINUTE)
  expect((await trade(second)).status).toBe(410)
})

it('a session needs both cookie and key, from the same origin, and no bearer token', async () => {
  const [{ headers }, other] = [
    await signIn(world.coordinator, world.admin),
    await signIn(world.coordinator, world.admin),
  ]
  const changes = [
    {},
    { cookie: '' },
    { 'x-drover-key': String(other.headers['x-drover-key']) },
    { 'sec-fetch-site': 'same-site' },
    { origin: 'https://10.0.0.1:9000' },
    { authorization: `Bearer ${world.admin}` },
  ]
  const all = await Promise.all(changes.map((change) => statusOf({ headers: { ...headers, ...change } })))
  expect(all).toEqual([200, 401, 401, 403, 403, 400])
})

it("a web session, even an admin's, gets no secret except the join command", async () => {
  const page = await signIn(world.coordinator, world.admin)
  const secret = Object.entries<Route>(ROUTES).filter(
    ([, { right, answersSecret }]) => right === 'secret' || (answersSecret && right !== 'public'),
  )
  expect(secret.map(([name]) => name).filter(isForPage)).toEqual(['token.make'])
  for (const line of [
    'POST /api/v1/clusters/home/kubeconfig',
    'POST /api/v1/access',
    'POST /api/v1/session-links',
  ] as const)
    expect(await statusOf({ ...page, body: {} }, line)).toBe(403)
})

it('a session expires after 30 idle minutes or 12 hours, but a read-only wall display stays signed in', async () => {
  const { coordinator, admin } = world
  const [idle, used, wall] = [
    await signIn(coordinator, admin),
    await signIn(coordinator, admin),
    await signIn(coordinator, admin, true),
  ]
  const use = async (times: number): Promise<readonly number[]> => {
    for (let time = 0; time < times; time += 1) {
      coordinator.clock.advance(20 * MINUTE)
      await call(coordinator, 'POST /api/v1/session/input', used)
    }
    return Promise.all([idle, used, wall].map((one) => statusOf(one)))
  }
  expect([await use(1), await use(1), await use(34)]).toEqual([
    [200, 200, 200],
    [401, 200, 200],
    [401, 401, 200],
  ])
  expect(await statusOf({ ...wall, body: {} }, 'POST /api/v1/tokens')).toBe(403)
})

it("a session ends on sign-out or with its token, and reusing it doesn't block the address", async () => {
  const [one, other] = [
    await signIn(world.coordinator, world.admin),
    await signIn(world.coordinator, world.admin),
  ]
  await call(world.coordinator, 'DELETE /api/v1/session', one)
  for (let time = 0; time < 25; time += 1) expect(await statusOf(one)).toBe(401)
  expect(await statusOf(other)).toBe(200)
  expect(await statusOf({ token: world.admin }, 'DELETE /api/v1/access/own')).toBe(200)
  expect(await statusOf(other)).toBe(401)
})

it('limits an address to five sign-in attempts per minute', async () => {
  const coordinator = await startTestCoordinator({ limits: API_LIMITS })
  onTestFinished(coordinator.remove)
  const all = []
  for (let time = 0; time < 6; time += 1)
    all.push((await call(coordinator, 'POST /api/v1/session', { body: { link: 'x' } })).status)
  expect(all).toEqual([410, 410, 410, 410, 410, 429])
})
