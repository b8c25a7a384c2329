import { afterAll, beforeAll, expect, it } from 'vitest'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'

const SPEC = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [größe] }\n'
const headers = { 'content-type': 'application/yaml' }
const fixture = {} as { coordinator: TestCoordinator; token: string }

beforeAll(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.token = await fixture.coordinator.token('operator')
})
afterAll(() => fixture.coordinator.remove())

const postSpec = async (raw: Buffer): Promise<readonly [status: number, text: string]> => {
  const options = { token: fixture.token, raw, headers }
  const { status, json } = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', options)
  return [status, JSON.stringify(json)]
}

it.each([
  ['UTF-8', Buffer.from(SPEC)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${SPEC}`)],
])('the API reads a YAML spec encoded as %s', async (_, raw) => {
  const [status, text] = await postSpec(raw)
  expect([status, text]).toEqual([422, expect.stringContaining('größe')])
})

it.each([
  ['UTF-16', Buffer.from(`\uFEFF${SPEC}`, 'utf16le')],
  ['Windows-1252', Buffer.from(SPEC, 'latin1')],
])('the API refuses a YAML spec encoded as %s', async (_, raw) => {
  expect(await postSpec(raw)).toEqual([400, expect.stringContaining("the spec isn't UTF-8 text")])
})

it("the API rejects a YAML body with 415 on a route that doesn't take a spec", async () => {
  const options = { token: fixture.token, raw: 'count: 1', headers }
  const answer = await callApi(fixture.coordinator, 'POST /api/v1/tokens', options)
  expect([answer.status, answer.json['code']]).toEqual([415, 'request.media'])
})
