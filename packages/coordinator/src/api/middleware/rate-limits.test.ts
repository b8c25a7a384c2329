import { afterEach, describe, expect, it } from 'vitest'
import type { RateLimitClass } from '@drover/protocol'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { API_LIMITS, type ApiLimits } from './limits.ts'

const fixture = {} as { coordinator: TestCoordinator }
afterEach(() => fixture.coordinator.remove())

const start = async (limits: ApiLimits): Promise<TestCoordinator> => {
  fixture.coordinator = await startTestCoordinator({ limits })
  return fixture.coordinator
}
const HOUR = 3_600_000
const ample = { perSecond: 0, burst: 10_000, description: '' }
/** Builds limits in which only one class has its production limit. */
const only = (rate: RateLimitClass): ApiLimits => {
  const budgets = Object.fromEntries(
    Object.keys(API_LIMITS.budgets).map((each) => [each, each === rate ? API_LIMITS.budgets[rate] : ample]),
  )
  return { ...API_LIMITS, budgets: budgets as ApiLimits['budgets'] }
}
const many = async (times: number, send: () => Promise<TestResponse>): Promise<number[]> => {
  const found: number[] = []
  for (let count = 0; count < times; count += 1) found.push((await send()).status)
  return found
}
const counts = (statuses: readonly number[]): Record<number, number> =>
  Object.fromEntries(
    [...new Set(statuses)].map((status) => [status, statuses.filter((each) => each === status).length]),
  )

const SPEC = 'cluster: home\nk3s: { version: v1.36.2+k3s1, origin: file }\nservers: { names: [nobody] }\n'

describe('per-user rate limits', () => {
  it('each user gets a burst of 300 requests and then five per second, whatever the response status', async () => {
    const coordinator = await start(API_LIMITS)
    const token = await coordinator.token('viewer')
    const other = await coordinator.token('viewer', { owner: 'other' })
    const get = (): Promise<TestResponse> => callApi(coordinator, 'GET /api/v1/hosts/nobody', { token })
    expect(counts(await many(310, get))).toEqual({ 404: 300, 429: 10 })
    const refused = await get()
    expect(refused.json).toMatchObject({
      code: 'request.rate',
      message: API_LIMITS.budgets.general.description,
    })
    expect(refused.headers['retry-after']).toBe('1')
    expect((await callApi(coordinator, 'GET /api/v1/hosts', { token: other })).status).toBe(200)
    expect((await callApi(coordinator, 'GET /api/v1/health')).status).toBe(200)
    coordinator.clock.advance(1_000)
    expect(counts(await many(6, get))).toEqual({ 404: 5, 429: 1 })
  })

  it('all tokens of one user share one rate limit', async () => {
    const coordinator = await start(API_LIMITS)
    const one = await coordinator.token('viewer', { owner: 'ada' })
    const two = await coordinator.token('operator', { owner: 'ada' })
    await many(300, () => callApi(coordinator, 'GET /api/v1/hosts', { token: one }))
    expect((await callApi(coordinator, 'GET /api/v1/hosts', { token: two })).status).toBe(429)
  })

  it('requests rejected with 403 count against the rate limit', async () => {
    const coordinator = await start(API_LIMITS)
    const token = await coordinator.token('viewer')
    const send = (): Promise<TestResponse> =>
      callApi(coordinator, 'POST /api/v1/clusters/home/kubeconfig', { token, body: {} })
    expect(counts(await many(301, send))).toEqual({ 403: 300, 429: 1 })
  })

  it('a user may create 30 plans in a burst and then one every two seconds, while reads still work', async () => {
    const coordinator = await start(only('plan'))
    const token = await coordinator.token('operator')
    const plan = (): Promise<TestResponse> =>
      callApi(coordinator, 'POST /api/v1/clusters/home/forecast', { token, body: { spec: SPEC } })
    expect(counts(await many(30, plan))).toEqual({ 201: 30 })
    const refused = await plan()
    expect([refused.status, refused.json['message'], refused.headers['retry-after']]).toEqual([
      429,
      'the limit is 30 plans a minute',
      '2',
    ])
    expect((await callApi(coordinator, 'GET /api/v1/clusters', { token })).status).toBe(200)
    coordinator.clock.advance(2_000)
    expect(counts(await many(2, plan))).toEqual({ 201: 1, 429: 1 })
  })

  it('a user may create 60 join commands per hour, not counting invalid requests', async () => {
    const coordinator = await start(only('join-token'))
    const token = await coordinator.token('operator')
    const make = (body: unknown): Promise<TestResponse> =>
      callApi(coordinator, 'POST /api/v1/tokens', { token, body })
    expect(counts(await many(40, () => make({ count: 'three' })))).toEqual({ 400: 40 })
    expect(counts(await many(61, () => make({})))).toEqual({ 201: 60, 429: 1 })
    coordinator.clock.advance(HOUR)
    expect(counts(await many(61, () => make({})))).toEqual({ 201: 60, 429: 1 })
  })

  it("kubeconfig requests for a cluster that doesn't exist yet don't count against the rate limit", async () => {
    const coordinator = await start(only('kubeconfig'))
    const token = await coordinator.token('admin')
    const sealTo = 'A'.repeat(43)
    expect(
      counts(
        await many(30, () =>
          callApi(coordinator, 'POST /api/v1/clusters/home/kubeconfig', { token, body: { sealTo } }),
        ),
      ),
    ).toEqual({ 404: 30 })
  })
})

describe('unauthenticated requests', () => {
  it('requests without a token have a per-address rate limit, separate from users and downloads', async () => {
    const coordinator = await start(API_LIMITS)
    expect(counts(await many(150, () => callApi(coordinator, 'GET /api/v1/health')))).toEqual({ 200: 150 })
    expect(counts(await many(151, () => callApi(coordinator, 'GET /nothing')))).toEqual({ 404: 150, 429: 1 })
    const token = await coordinator.token('viewer')
    expect((await callApi(coordinator, 'GET /api/v1/hosts', { token })).status).toBe(200)
    expect((await callApi(coordinator, `GET /artifacts/sha256/${'a'.repeat(64)}`)).status).toBe(404)
  })
})
