import { type AddressInfo, connect, type Socket } from 'node:net'
import { Readable } from 'node:stream'
import { fastify, type FastifyInstance } from 'fastify'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { isReaderStalled, useSlowReaderTimeout } from './slow-reader-timeout.ts'
import type { Api } from '../types.ts'

const POLL_INTERVAL_MS = 100
const CHUNK = Buffer.alloc(65_536)
const fixture = {} as { app: FastifyInstance; ended: Promise<void> }

/** Creates an endless file stream. `ended` resolves once the coordinator has closed it. */
const endless = (): Readable => {
  const file = new Readable({ read: () => void file.push(CHUNK) })
  fixture.ended = new Promise((resolve) => void file.once('close', resolve))
  return file
}

beforeEach(async () => {
  fixture.app = fastify({ forceCloseConnections: true })
  useSlowReaderTimeout(fixture.app as unknown as Api, POLL_INTERVAL_MS)
  fixture.app.get('/file', async (_request, reply) => reply.send(endless()))
  await fixture.app.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(() => fixture.app.close())

const sendRequest = (path: string): Socket => {
  const socket = connect({ host: '127.0.0.1', port: (fixture.app.server.address() as AddressInfo).port })
  socket.on('error', () => undefined)
  socket.write(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`)
  return socket
}

it("the server closes a response that the client doesn't read, and releases its file", async () => {
  const socket = sendRequest('/file').pause()
  await expect.poll(() => fixture.ended).toBeUndefined()
  socket.destroy()
})

it.each([
  ['moves', { isBlocked: true, bytes: 0 }, { isBlocked: true, bytes: 30_000 }],
  ['has no data to send', { isBlocked: false, bytes: 0 }, { isBlocked: false, bytes: 8 }],
  ['only now waits', { isBlocked: false, bytes: 0 }, { isBlocked: true, bytes: 8 }],
  ['waited, and was taken', { isBlocked: true, bytes: 0 }, { isBlocked: false, bytes: 8 }],
])('isReaderStalled is false, so the connection stays open, for a response that %s', (_, before, now) => {
  expect(isReaderStalled(before, now)).toBe(false)
})
