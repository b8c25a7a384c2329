import { request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { fastify, type FastifyInstance } from 'fastify'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { eventually } from '@drover/test/kit/wire/eventually.ts'
import { useIdempotency } from './idempotency.ts'

type Fixture = {
  coordinator: TestCoordinator
  app: FastifyInstance
  begun: number
  aborted: number
  openGate: () => void
}
const fixture = {} as Fixture

beforeEach(async () => {
  Object.assign(fixture, { begun: 0, aborted: 0, coordinator: await startTestCoordinator(), app: fastify() })
  const gate = new Promise<void>((resolve) => (fixture.openGate = resolve))
  const { app } = fixture
  app.decorateRequest('principal')
  app.decorateRequest('replay', null)
  app.addHook(
    'onRequest',
    async (asked) => void (asked.principal = { name: 'ada', role: 'admin', cluster: null, token: null }),
  )
  app.addHook('onRequestAbort', async (_asked) => void (fixture.aborted += 1))
  useIdempotency(app, fixture.coordinator.context)
  app.post('/quick', () => ({ quick: true }))
  app.post('/slow', async () => {
    fixture.begun += 1
    const mine = fixture.begun
    await gate
    return { mine }
  })
  await app.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(async () => {
  await fixture.app.close()
  await fixture.coordinator.remove()
})

const post = (url: string, key: string): Promise<{ body: string }> =>
  fixture.app.inject({ method: 'POST', url, headers: { 'idempotency-key': key } })

it('a request runs once when the client disconnects and retries with the same Idempotency-Key', async () => {
  const { port } = fixture.app.server.address() as AddressInfo
  const left = request({
    host: '127.0.0.1',
    port,
    method: 'POST',
    path: '/slow',
    headers: { 'idempotency-key': 'key-of-ada' },
  })
  left.on('error', () => undefined)
  left.end()
  await eventually('it has begun', () => fixture.begun === 1)
  left.destroy()
  await eventually('the coordinator noticed', () => fixture.aborted === 1)
  const again = post('/slow', 'key-of-ada')
  await post('/quick', 'another-key-of-ada')
  fixture.openGate()
  expect((await again).body).toBe('{"mine":1}')
  expect((await post('/slow', 'key-of-ada')).body).toBe('{"mine":1}')
  expect(fixture.begun).toBe(1)
})
