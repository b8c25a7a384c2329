import { afterAll, beforeAll, expect, it } from 'vitest'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'

const SPEC = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [größe] }\n'
const headers = { 'content-type': 'application/yaml' }
const world = {} as { coordinator: TestCoordinator; token: string }

beforeAll(async () => {
  world.coordinator = await startTestCoordinator()
  world.token = await world.coordinator.token('operator')
})
afterAll(() => world.coordinator.remove())

const forecast = async (raw: Buffer): Promise<readonly [status: number, text: string]> => {
  const about = { token: world.token, raw, headers }
  const { status, json } = await call(world.coordinator, 'POST /api/v1/clusters/home/forecast', about)
  return [status, JSON.stringify(json)]
}

it.each([
  ['UTF-8', Buffer.from(SPEC)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${SPEC}`)],
  ['UTF-16', Buffer.from(`\uFEFF${SPEC}`, 'utf16le')],
  ['Windows-1252', Buffer.from(SPEC, 'latin1')],
])('reads a spec encoded as %s', async (_, raw) => {
  const [status, text] = await forecast(raw)
  expect([status, text]).toEqual([422, expect.stringContaining('größe')])
})

it("rejects YAML on a route that doesn't take a spec", async () => {
  const about = { token: world.token, raw: 'count: 1', headers }
  const answer = await call(world.coordinator, 'POST /api/v1/tokens', about)
  expect([answer.status, answer.json['code']]).toEqual([415, 'request.media'])
})
