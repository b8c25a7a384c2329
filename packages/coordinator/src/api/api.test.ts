import { afterAll, beforeAll, expect, it } from 'vitest'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'

const world = {} as { coordinator: TestCoordinator }
beforeAll(async () => void (world.coordinator = await startTestCoordinator()))
afterAll(() => world.coordinator.remove())

const get = (url: string, accept = '*/*'): Promise<TestAnswer> =>
  call(world.coordinator, `GET ${url}`, { headers: { accept } })

it('GET / links to the OpenAPI document and the health route', async () => {
  const { status, json } = await get('/')
  expect(status).toBe(200)
  for (const place of [json['openapi'], json['health']]) expect((await get(String(place))).status).toBe(200)
})

it("serves the OpenAPI document without a token, with this coordinator's URLs", async () => {
  const { status, json } = await get('/openapi.json')
  expect([status, json['openapi'], json['servers']]).toEqual([
    200,
    '3.1.0',
    [{ url: 'https://10.0.0.1:8443' }],
  ])
})
