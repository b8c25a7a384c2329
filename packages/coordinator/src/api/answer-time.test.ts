import { type AddressInfo, connect, type Socket } from 'node:net'
import { Readable } from 'node:stream'
import { fastify, type FastifyInstance } from 'fastify'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { isUnread, useAnswerTime } from './answer-time.ts'
import type { Api } from './types.ts'

const LOOK = 100
const PIECE = Buffer.alloc(65_536)
const held = {} as { app: FastifyInstance; ended: Promise<void> }

/** Creates an endless file stream. `ended` resolves once the coordinator has closed it. */
const endless = (): Readable => {
  const file = new Readable({ read: () => void file.push(PIECE) })
  held.ended = new Promise((resolve) => void file.once('close', resolve))
  return file
}

beforeEach(async () => {
  held.app = fastify({ forceCloseConnections: true })
  useAnswerTime(held.app as unknown as Api, LOOK)
  held.app.get('/file', async (_request, reply) => reply.send(endless()))
  await held.app.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(() => held.app.close())

const ask = (path: string): Socket => {
  const socket = connect({ host: '127.0.0.1', port: (held.app.server.address() as AddressInfo).port })
  socket.on('error', () => undefined)
  socket.write(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`)
  return socket
}

it("closes a response that the client doesn't read, and releases its file", async () => {
  const socket = ask('/file').pause()
  await expect.poll(() => held.ended).toBeUndefined()
  socket.destroy()
})

it.each([
  ['moves', { waits: true, bytes: 0 }, { waits: true, bytes: 30_000 }],
  ['has nothing to say', { waits: false, bytes: 0 }, { waits: false, bytes: 8 }],
  ['only now waits', { waits: false, bytes: 0 }, { waits: true, bytes: 8 }],
  ['waited, and was taken', { waits: true, bytes: 0 }, { waits: false, bytes: 8 }],
])('keeps a response open that %s', (_, before, now) => {
  expect(isUnread(before, now)).toBe(false)
})
