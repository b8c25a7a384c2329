import type { RequestListener } from 'node:http'
import { text } from 'node:stream/consumers'
import { proxySettingsFromEnv } from '@drover/protocol'
import { LOGIN_PAGE, serveHttp } from '@drover/test/kit/http/serve.ts'
import { TEST_S3_CREDENTIALS } from '@drover/test/kit/s3/s3-server.ts'
import { describe, expect, it } from 'vitest'
import { isFileFault, TargetDownError } from '../target-store.ts'
import { createS3Client, type S3Client } from './client.ts'

const { signal } = new AbortController()

const clientOf = async (listener: RequestListener): Promise<S3Client> =>
  createS3Client({
    url: 's3://bucket',
    endpoint: await serveHttp(listener),
    region: null,
    addressing: null,
    ca: null,
    credentials: TEST_S3_CREDENTIALS,
    proxies: proxySettingsFromEnv({}),
    retryMs: 0,
  })

const portal: RequestListener = (_, response) =>
  response.setHeader('content-type', 'text/html').end(LOGIN_PAGE)

describe.each<[string, RequestListener]>([
  ['a login page', portal],
  ['a redirect to a login page', (_, response) => response.writeHead(302, { location: '/login' }).end()],
])('behind %s', (_, listener) => {
  it.each<[string, (client: S3Client) => Promise<unknown>]>([
    ['write', (client) => client.call({ method: 'PUT', path: 'a', signal })],
    ['read', (client) => text(client.download({ method: 'GET', path: 'a', signal }, 1000))],
  ])('a %s finds the target unreachable, and not its file damaged', async (_name, request) => {
    const error = await request(await clientOf(listener)).catch((thrown: unknown) => thrown)
    expect(error).toBeInstanceOf(TargetDownError)
    expect(String(error)).toContain('captive portal')
  })
})

it('an object that is a web page is read like any other', async () => {
  const content = (await clientOf(portal)).download({ method: 'GET', path: 'a', signal }, LOGIN_PAGE.length)
  expect(await text(content)).toBe(LOGIN_PAGE)
})

it('no request is sent before Retry-After has passed', async () => {
  let requests = 0
  const stop = new AbortController()
  const client = await clientOf((_, response) => {
    requests += 1
    response.writeHead(429, { 'retry-after': '30' }).end(() => setTimeout(() => stop.abort(), 200))
  })
  await expect(client.call({ method: 'GET', signal: stop.signal })).rejects.toThrow(
    /limits requests|too slow/,
  )
  expect(requests).toBe(1)
})

it('a rate limit that lasts is named', async () => {
  const client = await clientOf((_, response) => response.writeHead(429).end())
  await expect(client.call({ method: 'GET', signal })).rejects.toThrow('(429): it limits requests')
})

const refusalOf = async (
  method: 'GET' | 'PUT',
  status: number,
  code: string,
  message = '',
): Promise<Error> => {
  const client = await clientOf((_, response) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`),
  )
  const request = { method, path: 'a', signal }
  const sent = method === 'GET' ? text(client.download(request, 1000)) : client.call(request)
  return sent.then(
    () => new Error('it succeeded'),
    (thrown: Error) => thrown,
  )
}

it.each([
  ['GET', 'Cannot download file, download bandwidth or transaction (Class B) cap exceeded', false],
  ['GET', 'The egress quota is used up', false],
  ['PUT', 'Transaction cap exceeded', false],
  ['PUT', 'Cannot upload files, storage cap exceeded', true],
] as const)(
  'a %s that is refused with "%s" quotes that, and asks to free space: %s',
  async (method, said, isFull) => {
    const { message } = await refusalOf(method, 403, 'AccessDenied', said)
    expect(message).toContain(said)
    expect([message.includes('free space'), message.includes('raise that limit')]).toEqual([isFull, !isFull])
  },
)

it.each([
  [403, 'AccessDenied', 'download cap exceeded', false],
  [403, 'ExpiredToken', '', false],
  [403, 'RequestTimeTooSkewed', '', false],
  [404, 'NoSuchBucket', '', false],
  [429, '', '', false],
  [503, 'SlowDown', '', false],
  [403, 'InvalidObjectState', '', true],
  [403, 'AccessDenied', '', true],
  [404, 'NoSuchKey', '', true],
  [500, 'InternalError', '', true],
])(
  'a read that gets %i %s %s is a reason to try an older backup: %s',
  async (status, code, said, isOneFile) => {
    expect(isFileFault(await refusalOf('GET', status, code, said))).toBe(isOneFile)
  },
)
