import { afterAll, beforeAll, expect, it } from 'vitest'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'

const fixture = {} as { coordinator: TestCoordinator }
beforeAll(async () => void (fixture.coordinator = await startTestCoordinator()))
afterAll(() => fixture.coordinator.remove())

const get = (url: string, accept = '*/*'): Promise<TestResponse> =>
  callApi(fixture.coordinator, `GET ${url}`, { headers: { accept } })

it('GET / links to the OpenAPI document and the health route', async () => {
  const { status, json } = await get('/')
  expect(status).toBe(200)
  for (const path of [json['openapi'], json['health']]) expect((await get(String(path))).status).toBe(200)
})

it("GET /openapi.json needs no token and lists this coordinator's URLs", async () => {
  const { status, json } = await get('/openapi.json')
  expect([status, json['openapi'], json['servers']]).toEqual([
    200,
    '3.1.0',
    [{ url: 'https://10.0.0.1:8443' }],
  ])
})
