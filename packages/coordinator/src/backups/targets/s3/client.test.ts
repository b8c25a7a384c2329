import type { RequestListener } from 'node:http'
import { text } from 'node:stream/consumers'
import { proxySettingsFromEnv } from '@drover/protocol'
import { LOGIN_PAGE, serveHttp } from '@drover/test/kit/http/serve.ts'
import { TEST_S3_CREDENTIALS } from '@drover/test/kit/s3/s3-server.ts'
import { describe, expect, it } from 'vitest'
import { TargetDownError } from '../target-store.ts'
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
