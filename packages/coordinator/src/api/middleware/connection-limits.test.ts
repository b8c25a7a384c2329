import { once } from 'node:events'
import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { connect, type TLSSocket } from 'node:tls'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { API_LIMITS } from './limits.ts'

const MAX_PER_ADDRESS = 8
const fixture = {} as { coordinator: TestCoordinator; sockets: TLSSocket[] }

beforeEach(async () => {
  fixture.sockets = []
  fixture.coordinator = await startTestCoordinator({
    limits: { ...API_LIMITS, connections: { perAddress: MAX_PER_ADDRESS, all: 100 } },
  })
  await fixture.coordinator.app.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(async () => {
  for (const socket of fixture.sockets) socket.destroy()
  await fixture.coordinator.remove()
})

const connectOptions = () => ({
  host: '127.0.0.1',
  port: (fixture.coordinator.app.server.address() as AddressInfo).port,
  rejectUnauthorized: false,
})
/** Opens a connection and sends `head` without reading the response. */
const hold = async (head: string): Promise<TLSSocket> => {
  const socket = connect(connectOptions())
  fixture.sockets.push(socket)
  socket.on('error', () => undefined)
  socket.pause()
  await once(socket, 'secureConnect')
  socket.write(head)
  return socket
}
const get = (path: string): Promise<number> =>
  new Promise((resolve, reject) => {
    const asked = request({ ...connectOptions(), path, agent: false }, (answer) => {
      let size = 0
      answer.on('data', (chunk: Buffer) => (size += chunk.length)).on('end', () => resolve(size))
    })
    asked.on('error', reject).end()
  })
const open = (): Promise<number> =>
  new Promise((resolve) => fixture.coordinator.app.server.getConnections((_error, count) => resolve(count)))

it('the server refuses connections above the per-address limit until one closes', async () => {
  const sockets = await Promise.all(Array.from({ length: MAX_PER_ADDRESS }, () => hold('GET ')))
  await expect(get('/api/v1/health')).rejects.toMatchObject({ code: 'ECONNRESET' })
  sockets[0]?.destroy()
  await expect.poll(open).toBe(MAX_PER_ADDRESS - 1)
  expect(await get('/api/v1/health')).toBeGreaterThan(0)
})
