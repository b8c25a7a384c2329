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

it('a link works once, and for a minute', async () => {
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

it('takes cookie and key together, from its own page, and never beside a token', async () => {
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

it("gets no secret but the install line, even as an admin's", async () => {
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

it('ends after 30 min without input and after 12 h with it; a wall display only reads, and stays', async () => {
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

it("ends when somebody signs out, and with its token; that doesn't lock the address", async () => {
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

it('lets an address try five links a minute', async () => {
  const coordinator = await startTestCoordinator({ limits: API_LIMITS })
  onTestFinished(coordinator.remove)
  const all = []
  for (let time = 0; time < 6; time += 1)
    all.push((await call(coordinator, 'POST /api/v1/session', { body: { link: 'x' } })).status)
  expect(all).toEqual([410, 410, 410, 410, 410, 429])
})
