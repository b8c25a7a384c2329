import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { fastify, type FastifyInstance } from 'fastify'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { useBodyTimeout } from './body-timeout.ts'
import type { Api } from '../types.ts'

const fixture = {} as { app: FastifyInstance }

beforeEach(async () => {
  fixture.app = fastify()
  useBodyTimeout(fixture.app as unknown as Api, 200)
  fixture.app.addHook('onRequest', async ({ url }) => {
    if (url === '/refused') throw new Error('refused')
  })
  fixture.app.post('/', () => 'all there')
  fixture.app.get('/', () => 'all there')
  fixture.app.put('/refused', { config: { route: { takes: 'file' } } as never }, () => 'never')
  fixture.app.put('/file', { config: { route: { takes: 'file' } } as never }, ({ socket }) =>
    String([socket.remotePort, socket.listenerCount('timeout')]),
  )
  await fixture.app.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(() => fixture.app.close())

/** Sends the headers, then one body byte at a time until the connection closes. Returns everything received. */
const trickle = (type: string, line = 'POST /'): Promise<string> =>
  new Promise((resolve) => {
    let got = ''
    const socket = connect({ host: '127.0.0.1', port: (fixture.app.server.address() as AddressInfo).port })
    socket.write(
      `${line} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: ${type}\r\nContent-Length: 100000\r\n\r\n`,
    )
    const bytes = setInterval(() => socket.write(' '), 20)
    socket.on('data', (chunk: Buffer) => (got += chunk.toString('latin1')))
    socket.on('error', () => undefined)
    socket.on('close', () => {
      clearInterval(bytes)
      resolve(got)
    })
  })

it("the server responds 408 when the request body doesn't arrive in time", async () => {
  expect(await trickle('application/json')).toMatch(/^HTTP\/1\.1 408 /)
})

it('the server closes a connection rejected before its body was read, and serves later requests', async () => {
  expect(await trickle('image/png')).toMatch(/^HTTP\/1\.1 415 /)
  expect(
    (
      await fixture.app.inject({
        method: 'POST',
        url: '/',
        headers: { 'content-type': 'application/json' },
        payload: '{}',
      })
    ).body,
  ).toBe('all there')
})

it.each([
  ['GET /', 200],
  ['PUT /refused', 500],
  ['POST /nowhere', 404],
])(
  'the server closes the connection when the body of %s keeps arriving after the %i response',
  async (line, status) => {
    expect(await trickle('application/octet-stream', line)).toMatch(
      new RegExp(`^HTTP/1\\.1 ${String(status)} `),
    )
  },
)

it('uploads leave no listener on a connection that is reused', async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  onTestFinished(() => agent.destroy())
  const { port } = fixture.app.server.address() as AddressInfo
  const upload = async (): Promise<string> => {
    const headers = { 'content-type': 'text/plain' }
    const sent = request({ agent, host: '127.0.0.1', port, method: 'PUT', path: '/file', headers }).end(
      'data',
    )
    return text(((await once(sent, 'response')) as [IncomingMessage])[0])
  }
  const first = await upload()
  expect(first).toMatch(/^\d+,\d+$/)
  expect([await upload(), await upload()]).toEqual([first, first])
})
