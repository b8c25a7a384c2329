import { readFileSync } from 'node:fs'
import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { ERRORS } from '@drover/protocol'
import { makeTestCertificate } from '@drover/test/kit/cli/certificate.ts'
import { startProxy } from '@drover/test/kit/proxy/start-proxy.ts'
import { SAMPLE_HOST } from '@drover/test/kit/cli/fixtures.ts'
import { CliError } from '../cli-error.ts'
import { createClient } from './client.ts'
import type { FailoverHooks } from './failover.ts'
import { createIdleConnection } from './idle-connection.ts'
import type { Profile } from './profile.ts'

const GOOD = '{"revoked":"a"}'

type Fixture = {
  server: Server
  plain: Server
  profile: Profile
  handler: RequestListener
  asked: string[]
  elsewhere: string[]
}
const fixture = {} as Fixture
const waited: string[] = []
const hooks: FailoverHooks = {
  err: (text) => void waited.push(text),
  sleep: async (ms) => void waited.push(String(ms)),
}
const listen = async (server: Server): Promise<number> => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return (server.address() as AddressInfo).port
}

beforeAll(async () => {
  const certificate = await makeTestCertificate()
  Object.assign(fixture, { asked: [], elsewhere: [] })
  fixture.server = createTlsServer(
    { key: certificate.keyPem, cert: certificate.certificatePem, minVersion: 'TLSv1.3' },
    (request, reply) => {
      fixture.asked.push(
        `${request.method ?? ''} ${request.url ?? ''} ${request.headers.authorization ?? ''}`,
      )
      fixture.handler(request, reply)
    },
  ) as unknown as Server
  fixture.plain = createServer((request, reply) => {
    fixture.elsewhere.push(request.url ?? '')
    reply.end()
  })
  const port = await listen(fixture.server)
  await listen(fixture.plain)
  fixture.profile = {
    version: 1,
    url: `https://127.0.0.1:${String(port)}`,
    pin: certificate.pin,
    key: 'drvk1_a',
    token: 'drvp1_secret',
  }
})
afterAll(() => {
  fixture.server.close()
  fixture.plain.close()
})

const callExpectingError = async (handler: RequestListener, profile = fixture.profile): Promise<CliError> => {
  fixture.handler = handler
  const failed: unknown = await createClient(profile, hooks)
    .call('token.revoke', { params: { id: 'a' }, query: {} })
    .then(
      (answer) => new Error(JSON.stringify(answer)),
      (error: unknown) => error,
    )
  if (!(failed instanceof CliError)) throw failed
  return failed
}

describe("a command's idle connection", () => {
  /** Each call has its own client, as in a command. `sockets` has the server's end of each request. */
  const startCommand = (onRequest: RequestListener = (_request, reply) => reply.end('[]')) => {
    const idle = createIdleConnection()
    const sockets: Socket[] = []
    fixture.handler = (request, reply) => {
      sockets.push(request.socket)
      onRequest(request, reply)
    }
    const client = (profile = fixture.profile) => createClient(profile, { ...hooks, idle })
    return { client, sockets }
  }

  it('carries the next read, but never a change', async () => {
    const { client, sockets } = startCommand(({ method }, reply) => reply.end(method === 'GET' ? '[]' : GOOD))
    for (let read = 0; read < 3; read += 1) await client().call('host.list')
    await client().call('token.revoke', { params: { id: 'a' }, query: {} })
    expect(sockets.map((socket) => sockets.indexOf(socket))).toEqual([0, 0, 0, 3])
  })

  it('is replaced if the server closes it instead of answering', async () => {
    const { client, sockets } = startCommand(({ socket }, reply) =>
      sockets.length === 2 ? socket.destroy() : reply.end('[]'),
    )
    await client().call('host.list')
    expect(await client().call('host.list')).toEqual([])
    expect(sockets.map((socket) => sockets.indexOf(socket))).toEqual([0, 0, 2])
  })

  it('may fail while it is idle', async () => {
    const idle = createIdleConnection()
    const socket = new PassThrough()
    idle.keep(Object.assign(socket, { unref: () => socket }), fixture.profile)
    expect(() => socket.emit('error', new Error('read ECONNRESET'))).not.toThrow()
    expect(idle.take(fixture.profile)).toBeUndefined()
  })

  it("isn't used for a profile with another pin", async () => {
    const { client, sockets } = startCommand()
    await client().call('host.list')
    const other = { ...fixture.profile, pin: `sha256//${'A'.repeat(43)}=` }
    await expect(client(other).call('host.list')).rejects.toThrow("isn't the coordinator in your profile")
    expect(sockets).toHaveLength(1)
  })
})

describe('API client', () => {
  it("the client sends the token and returns the response when the server's key matches the pin", async () => {
    fixture.handler = (_request, reply) => reply.end(GOOD)
    expect(
      await createClient(fixture.profile, hooks).call('token.revoke', { params: { id: 'a' }, query: {} }),
    ).toEqual({
      revoked: 'a',
    })
    expect(fixture.asked.at(-1)).toBe('DELETE /api/v1/tokens/a Bearer drvp1_secret')
  })

  it('the client follows cursors with the same filters, and joins the pages in order', async () => {
    const pages = ['a', 'b', 'c']
    fixture.handler = ({ url }, reply) => {
      const at = Number(new URLSearchParams(url?.split('?')[1]).get('cursor'))
      if (at + 1 < pages.length) reply.setHeader('Drover-Next-Cursor', at + 1)
      reply.end(JSON.stringify([{ ...SAMPLE_HOST, name: pages[at] }]))
    }
    const query = { selector: 'gpu', pageSize: '1' }
    const hosts = await createClient(fixture.profile, hooks).call('host.list', { query })
    expect(hosts.map(({ name }) => name)).toEqual(pages)
    expect(fixture.asked.at(-1)).toContain('/hosts?selector=gpu&pageSize=1&cursor=2 ')
  })

  it('the client sends its API level and accepts unknown fields and error codes from a newer coordinator', async () => {
    fixture.handler = ({ headers }, reply) =>
      reply.end(JSON.stringify({ revoked: 'a', level: headers['drover-api-level'] }))
    const answer = await createClient(fixture.profile, hooks).call('token.revoke', {
      params: { id: 'a' },
      query: {},
    })
    expect(answer).toEqual({ revoked: 'a', level: '3' })
    const problem = { code: 'token.odd', message: 'it is odd', remedy: 'Wait.', requestId: 'r', faults: [] }
    const refused = await callExpectingError((_request, reply) =>
      reply.writeHead(409).end(JSON.stringify(problem)),
    )
    expect([refused.message, refused.remedy]).toEqual(['it is odd (token.odd)', 'Wait.'])
  })

  it('the client uses the proxy from the environment and suggests NO_PROXY when the proxy refuses', async () => {
    const proxy = await startProxy({ login: 'anna:secret' })
    vi.stubEnv('https_proxy', proxy.url.replace('//', '//anna:secret@'))
    const named = { ...fixture.profile, url: fixture.profile.url.replace('127.0.0.1', 'coordinator.test') }
    fixture.handler = (_request, reply) => reply.end(GOOD)
    await createClient(named, hooks).call('token.revoke', { params: { id: 'a' }, query: {} })
    expect(proxy.asked).toEqual([`CONNECT ${new URL(named.url).host}`])
    const refused = await callExpectingError(fixture.handler, { ...named, url: 'https://10.0.0.11:8443' })
    expect([refused.message, refused.remedy]).toEqual([
      `can't reach the coordinator at https://10.0.0.11:8443: the proxy ${proxy.url} refuses to connect to 10.0.0.11:8443 (403)`,
      'If this machine reaches it without a proxy, run: export NO_PROXY=10.0.0.11',
    ])
    vi.unstubAllEnvs()
    await proxy.stop()
  })

  it("the client sends nothing, not even the token, to a server whose TLS key doesn't match the pin", async () => {
    const before = fixture.asked.length
    const error = await callExpectingError((_request, reply) => reply.end(GOOD), {
      ...fixture.profile,
      pin: `sha256//${'A'.repeat(43)}=`,
    })
    expect([error.exitCode, error.message, fixture.asked.length - before]).toEqual([
      1,
      expect.stringContaining("isn't the coordinator"),
      0,
    ])
  })

  it.each([
    ['HTML', (_request, reply) => reply.end('<html>'), "doesn't have the expected form"],
    ['another form', (_request, reply) => reply.end('{"revoked":1}'), "doesn't have the expected form"],
    [
      'half an answer',
      (_request, reply) => {
        reply.writeHead(200, { 'content-length': 100 })
        reply.write('{"a":')
        setTimeout(() => reply.destroy(), 20)
      },
      "can't reach",
    ],
    [
      'an error that is not ours',
      (_request, reply) => {
        reply.writeHead(502)
        reply.end('Bad gateway')
      },
      '502',
    ],
    ['nothing', (request) => request.socket.destroy(), "can't reach"],
  ] satisfies [string, RequestListener, string][])(
    'the client throws an error that explains the failure when the response is %s',
    async (_what, handler, message) => {
      const error = await callExpectingError(handler)
      expect([error.exitCode, error.message]).toEqual([1, expect.stringContaining(message)])
    },
  )

  it('the client rejects a response larger than 64 MiB', async () => {
    const chunk = Buffer.alloc(1_048_576, 0x20)
    const error = await callExpectingError((_request, reply) => {
      reply.writeHead(500)
      const more = (): void => {
        while (!reply.destroyed && reply.write(chunk));
      }
      reply.on('drain', more)
      more()
    })
    expect(error.message).toContain('64 MiB')
  })

  it("the client doesn't follow redirects, so the token isn't sent elsewhere", async () => {
    const { port } = fixture.plain.address() as AddressInfo
    const error = await callExpectingError((_request, reply) => {
      reply.writeHead(302, { location: `http://127.0.0.1:${String(port)}/x` })
      reply.end()
    })
    expect([error.message, fixture.elsewhere]).toEqual([expect.stringContaining('302'), []])
  })

  it('an API error gets exit code 3 if it needs a user decision and 1 otherwise, plus a suggested fix', async () => {
    const answerOf =
      (code: keyof typeof ERRORS) =>
      (_request: unknown, reply: { writeHead: (status: number) => void; end: (text: string) => void }) => {
        reply.writeHead(ERRORS[code].status)
        reply.end(JSON.stringify({ code, message: 'no', remedy: '', requestId: 'x', faults: [] }))
      }
    const codes = [
      'forecast.stale',
      'forecast.fatal',
      'auth.forbidden',
      'run.not-open',
      'resource.unknown',
      'spec.invalid',
      'auth.missing',
      'storage.full',
    ] as const
    const found = []
    for (const code of codes) {
      const error = await callExpectingError(answerOf(code) as RequestListener)
      found.push([error.code, error.exitCode, error.remedy === ERRORS[code].remedy])
    }
    expect(found).toEqual(codes.map((code, index) => [code, index < 4 ? 3 : 1, true]))
  })

  it('the client reports the coordinator as unreachable when the connection is refused', async () => {
    expect(
      (await callExpectingError(() => undefined, { ...fixture.profile, url: 'https://127.0.0.1:9' })).message,
    ).toContain("can't reach the coordinator at https://127.0.0.1:9")
  })

  describe('when rate limited', () => {
    const refusal = {
      code: 'request.rate',
      message: 'the limit is 30 plans a minute',
      remedy: 'Wait.',
      requestId: 'x',
      faults: [],
    }
    const refuse = (times: number, after: string | null): RequestListener => {
      let left = times
      return (_request, reply) => {
        left -= 1
        if (left < 0) return void reply.end(GOOD)
        reply.writeHead(429, after === null ? {} : { 'retry-after': after })
        reply.end(JSON.stringify(refusal))
      }
    }

    it('on HTTP 429 the client prints the Retry-After delay, waits and resends the request', async () => {
      waited.length = 0
      const before = fixture.asked.length
      fixture.handler = refuse(2, '4')
      expect(
        await createClient(fixture.profile, hooks).call('token.revoke', { params: { id: 'a' }, query: {} }),
      ).toEqual({ revoked: 'a' })
      const line = 'waiting 4 s: the limit is 30 plans a minute\n'
      expect([waited, fixture.asked.length - before]).toEqual([[line, '4000', line, '4000'], 3])
    })

    it.each([
      {
        what: 'is told to wait for longer than a minute',
        after: '360',
        remedy: 'Try again in 6 min.',
        waits: 0,
      },
      { what: 'is not told how long', after: null, remedy: 'Wait.', waits: 0 },
      { what: 'is told something else', after: 'Wed, 21 Oct 2026 07:28:00 GMT', remedy: 'Wait.', waits: 0 },
      { what: 'is told so again and again', after: '60', remedy: 'Try again in 60 s.', waits: 3 },
    ])(
      'on HTTP 429 the client gives up and suggests a next step when it $what',
      async ({ after, remedy, waits }) => {
        waited.length = 0
        const error = await callExpectingError(refuse(99, after))
        expect([error.exitCode, error.message, error.remedy]).toEqual([
          1,
          'the limit is 30 plans a minute (request.rate)',
          remedy,
        ])
        expect(waited.length / 2).toBe(waits)
      },
    )
  })
})

it('a request that waits for its response has TCP keepalive, which notices a power cut', async () => {
  const { promise: received, resolve } = Promise.withResolvers<Parameters<RequestListener>>()
  fixture.handler = (...exchange) => resolve(exchange)
  const calling = createClient(fixture.profile, hooks).call('token.revoke', {
    params: { id: 'a' },
    query: {},
  })
  const [{ socket }, reply] = await received
  const [from, to] = [socket.remotePort, socket.localPort].map((port) => port.toString(16).padStart(4, '0'))
  // The fields after the addresses are the state, the queues and the timer, of which kind 2 is keepalive.
  const timer = new RegExp(`:${from} \\w+:${to} 01 \\S+ (\\d+):`, 'i')
  await expect.poll(() => timer.exec(readFileSync('/proc/net/tcp', 'utf8'))?.[1]).toBe('02')
  reply.end(GOOD)
  await calling
})
