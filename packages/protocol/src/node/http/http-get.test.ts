import type { RequestListener } from 'node:http'
import { LOGIN_PAGE, serveHttp } from '@drover/test/kit/http/serve.ts'
import { expect, test } from 'vitest'
import { httpGetWithRetry } from './http-get.ts'

/** Looks up a text on a server that gives this answer to its first request, and the text to later ones. */
const getAfter = async (first: RequestListener) => {
  const answers = [first]
  const base = await serveHttp((request, response) => {
    const answer = request.url === '/login' ? () => response.end(LOGIN_PAGE) : answers.shift()
    if (answer === undefined) response.end('text')
    else answer(request, response)
  })
  return httpGetWithRetry(base, {})
}

test.each<[string, RequestListener]>([
  ['a short rate limit', (_, response) => response.writeHead(429, { 'retry-after': '0' }).end()],
  ['a hang-up', ({ socket }) => socket.destroy()],
  [
    'half a response',
    ({ socket }, response) =>
      response.writeHead(200, { 'content-length': 4 }).write('te', () => socket.end()),
  ],
])('a lookup is repeated after %s', async (_, answer) => {
  expect(await getAfter(answer)).toMatchObject({ text: 'text' })
})

test.each<[string, RequestListener, string]>([
  [
    'a long rate limit',
    (_, response) => response.writeHead(429, { 'retry-after': '90' }).end(),
    'it returned 429 (too many requests), try again in 90 s',
  ],
  [
    'a redirect to a login page',
    (_, response) => response.writeHead(302, { location: '/login' }).end(),
    'a web page; a captive portal',
  ],
])('after %s, a lookup fails with the cause', async (_, answer, cause) => {
  expect(await getAfter(answer)).toMatchObject({ failure: expect.stringContaining(cause) as string })
})
