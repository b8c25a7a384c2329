import { type Route, ROUTES } from '@drover/protocol'
import { callApi, type TestRequest } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { createSignInLink, signIn } from '@drover/test/kit/coordinator/sign-in.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it, onTestFinished } from 'vitest'
import { API_LIMITS } from '../../middleware/limits.ts'

const MINUTE = 60_000
const fixture = useSite()
const statusOf = async (
  options: TestRequest,
  line: Parameters<typeof callApi>[1] = 'GET /api/v1/live',
): Promise<number> => (await callApi(fixture.coordinator, line, options)).status
const redeem = (link: string) => callApi(fixture.coordinator, 'POST /api/v1/session', { body: { link } })

it('a sign-in link works once and expires after five minutes', async () => {
  const first = await createSignInLink(fixture.coordinator, fixture.admin)
  const second = await createSignInLink(fixture.coordinator, fixture.admin)
  fixture.coordinator.clock.advance(4 * MINUTE)
  expect((await redeem(first)).headers['set-cookie']).toMatch(
    /^__Host-drover=[\w-]{43}; Max-Age=42960; Path=\/; Secure; HttpOnly; SameSite=Strict$/,
  )
  expect((await redeem(first)).json['code']).toBe('session.link')
  fixture.coordinator.clock.advance(MINUTE)
  expect((await redeem(second)).status).toBe(410)
})

it('a web session needs its cookie and key header, a same-origin request and no bearer token', async () => {
  const { headers } = await signIn(fixture.coordinator, fixture.admin)
  const other = await signIn(fixture.coordinator, fixture.admin)
  const changes = [
    {},
    { cookie: '' },
    { 'x-drover-key': String(other.headers['x-drover-key']) },
    { 'sec-fetch-site': 'same-site' },
    { origin: 'https://10.0.0.1:9000' },
    { authorization: `Bearer ${fixture.admin}` },
  ]
  const all = await Promise.all(changes.map((change) => statusOf({ headers: { ...headers, ...change } })))
  expect(all).toEqual([200, 401, 401, 403, 403, 400])
})

it("a web session, even an admin's, can't create an admin token, read the admin kubeconfig or rotate its token", async () => {
  const page = await signIn(fixture.coordinator, fixture.admin)
  const secret = Object.entries<Route>(ROUTES).filter(
    ([, { right, returnsSecret }]) => right === 'secret' || (returnsSecret && right !== 'public'),
  )
  expect(secret.filter(([, route]) => route.allowsWebSession).map(([name]) => name)).toEqual([
    'token.make',
    'access.make',
    'session.link',
    'receiver.add',
  ])
  for (const line of ['POST /api/v1/clusters/home/kubeconfig', 'POST /api/v1/access/own/rotation'] as const)
    expect(await statusOf({ ...page, body: {} }, line)).toBe(403)
  expect(await statusOf({ ...page, body: { role: 'admin' } }, 'POST /api/v1/access')).toBe(403)
  expect(await statusOf({ ...page, body: { role: 'operator' } }, 'POST /api/v1/access')).toBe(201)
})

const sessionFrom = async (request: TestRequest): Promise<unknown> => {
  const { json } = await callApi(fixture.coordinator, 'POST /api/v1/session-links', request)
  return (await redeem(new URL(String(json['url'])).hash.slice(1))).json['session']
}

it('a link from the page ends with its session, and a wall display can create no credentials', async () => {
  const { coordinator, admin } = fixture
  const page = await signIn(coordinator, admin)
  const wall = await signIn(coordinator, admin, { wall: true })
  const { endsAt } = (await callApi(coordinator, 'GET /api/v1/session', page)).json
  coordinator.clock.advance(20 * MINUTE)
  expect(await sessionFrom({ ...page, body: { forMinutes: 1_000 } })).toMatchObject({
    endsAt,
    idleAt: expect.any(Number) as number,
  })
  expect(await sessionFrom({ ...page, body: { wall: true } })).toMatchObject({ endsAt, role: 'viewer' })
  expect(await statusOf({ ...wall, body: {} }, 'POST /api/v1/session-links')).toBe(403)
  expect(await statusOf({ ...wall, body: { role: 'viewer' } }, 'POST /api/v1/access')).toBe(403)
  expect(await statusOf({ ...wall, body: {} }, 'POST /api/v1/clusters/home/kubeconfigs')).toBe(403)
})

it('a session for a fixed time has no idle timeout, even after input', async () => {
  const { coordinator, admin } = fixture
  const page = await signIn(coordinator, admin, { forMinutes: 20 * 60 })
  await callApi(coordinator, 'POST /api/v1/session/input', page)
  coordinator.clock.advance(19 * 60 * MINUTE)
  expect(await sessionFrom({ ...page, body: {} })).toMatchObject({ idleAt: null })
  coordinator.clock.advance(60 * MINUTE)
  expect(await statusOf(page)).toBe(401)
})

it('a session expires after 30 idle minutes or 12 hours, but a read-only wall display stays signed in', async () => {
  const { coordinator, admin } = fixture
  const idle = await signIn(coordinator, admin)
  const used = await signIn(coordinator, admin)
  const wall = await signIn(coordinator, admin, { wall: true })
  const use = async (times: number): Promise<readonly number[]> => {
    for (let time = 0; time < times; time += 1) {
      coordinator.clock.advance(20 * MINUTE)
      await callApi(coordinator, 'POST /api/v1/session/input', used)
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

it("a web session ends on sign-out or token revocation, and reusing it doesn't block the IP address", async () => {
  const one = await signIn(fixture.coordinator, fixture.admin)
  const other = await signIn(fixture.coordinator, fixture.admin)
  await callApi(fixture.coordinator, 'DELETE /api/v1/session', one)
  for (let time = 0; time < 25; time += 1) expect(await statusOf(one)).toBe(401)
  expect(await statusOf(other)).toBe(200)
  expect(await statusOf({ token: fixture.admin }, 'DELETE /api/v1/access/own')).toBe(200)
  expect(await statusOf(other)).toBe(401)
})

it('an IP address is limited to five sign-in attempts per minute', async () => {
  const coordinator = await startTestCoordinator({ limits: API_LIMITS })
  onTestFinished(coordinator.remove)
  const all = []
  for (let time = 0; time < 6; time += 1)
    all.push((await callApi(coordinator, 'POST /api/v1/session', { body: { link: 'x' } })).status)
  expect(all).toEqual([410, 410, 410, 410, 410, 429])
})
