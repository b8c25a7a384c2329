import { randomBytes } from 'node:crypto'
import type { ServerResponse } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { LOGIN_PAGE, serveHttp } from '@drover/test/kit/http/serve.ts'
import { expect, test } from 'vitest'
import { proxySettingsFromEnv } from '../../net/proxy.ts'
import { type DownloadOptions, streamDownload } from './stream-download.ts'

const FILE = Buffer.concat([Buffer.from('\x7fELF'), randomBytes(999_996)])
const PIECE = 70_000

type Answer = (response: ServerResponse, from: number) => void

const begin = (response: ServerResponse, from: number): ServerResponse =>
  response.writeHead(from === 0 ? 200 : 206, {
    'content-length': FILE.length - from,
    ...(from > 0 && { 'content-range': `bytes ${String(from)}-999999/1000000` }),
  })
const rest: Answer = (response, from) => begin(response, from).end(FILE.subarray(from))
const stall: Answer = (response, from) => begin(response, from).write(FILE.subarray(from, from + PIECE))
/** Sends a piece and hangs up. The client reads it before it sees the end. */
const cut: Answer = (response, from) =>
  begin(response, from).write(FILE.subarray(from, from + PIECE), () => response.socket?.end())
const portal: Answer = (response) => response.end(LOGIN_PAGE)
const status =
  (code: number, headers = {}): Answer =>
  (response) =>
    response.writeHead(code, headers).end()

/** Downloads from a server that gives these answers in turn, and then repeats the last. */
const download = async (answers: readonly Answer[], options: Partial<DownloadOptions> = {}) => {
  const offsets: number[] = []
  const retries: string[] = []
  const base = await serveHttp(({ headers }, response) => {
    const from = Number(/^bytes=(\d+)-$/.exec(headers.range ?? '')?.[1] ?? 0)
    const answer = answers[offsets.length] ?? answers.at(-1)
    offsets.push(from)
    answer?.(response, from)
  })
  const content = streamDownload(new URL(`${base}/k3s`), {
    proxies: proxySettingsFromEnv({}),
    headers: {},
    signal: new AbortController().signal,
    timing: { stallMs: 60_000, retryMs: 0 },
    progress: { onRetry: (message) => retries.push(message) },
    ...options,
  })
  const result = await buffer(content).then(
    (bytes) => (bytes.equals(FILE.subarray(options.from)) ? 'complete' : 'corrupt'),
    (error: Error) => error.message.replace(/^127\.0\.0\.1:\d+/, 'HOST'),
  )
  return { result, offsets, retries }
}

test('a download that is cut off again and again goes on for as long as it makes progress', async () => {
  const { result, offsets, retries } = await download([cut])
  expect(result).toBe('complete')
  expect(offsets.length).toBeGreaterThan(9)
  expect(offsets.at(-1)).toBeGreaterThan(900_000)
  expect(retries[0]).toMatch(/: the connection was cut off; trying again in \d s$/)
})

test('a download that stalls continues on a new connection', async () => {
  const stallAtStart: Answer = (response, from) => (from === 0 ? stall : rest)(response, from)
  const { result, retries } = await download([stallAtStart], { timing: { stallMs: 200, retryMs: 0 } })
  expect(result).toBe('complete')
  expect(retries.join()).toMatch(/no data for 0.2 s|has stalled/)
})

test('a download that only trickles counts as stalled', async () => {
  const trickle: Answer = (response, from) => {
    const timer = setInterval(() => response.write('x'), 2)
    begin(response, from).on('close', () => clearInterval(timer))
  }
  const { result, retries } = await download([trickle], { timing: { stallMs: 100, retryMs: 0 } })
  expect(result).toMatch(/^HOST: /)
  expect([result, ...retries].join()).toContain('the download has stalled')
})

test.each<[string, readonly Answer[]]>([
  ['a server that ignores the range', [cut, (response) => rest(response, 0)]],
  ['a login page in the middle', [cut, portal, rest]],
  ['an outage of seven attempts in the middle', [cut, ...Array<Answer>(7).fill(status(502)), rest]],
  [
    'a file that is labelled as HTML',
    [(response) => response.setHeader('content-type', 'text/html').end(FILE)],
  ],
])('the file is intact after %s', async (_, answers) => {
  expect((await download(answers)).result).toBe('complete')
})

test.each<[string, readonly Answer[], string, number]>([
  ['a login page', [portal], 'HOST: it answered with a web page; a captive portal', 3],
  [
    'a redirect to a login page',
    [status(302, { location: '/login' }), portal],
    'HOST: it answered with a web page',
    4,
  ],
  [
    'a redirect to plain HTTP',
    [status(302, { location: 'http://login.invalid/' })],
    'login.invalid without HTTPS; a captive portal',
    3,
  ],
  ['status 511', [status(511)], 'HOST returned 511; a captive portal', 3],
  [
    'a long rate limit',
    [status(429, { 'retry-after': '3600' })],
    'HOST returned 429 (too many requests), try again in 3600 s',
    1,
  ],
  ['an outage that lasts', [cut, status(502)], 'HOST returned 502', 9],
  ['the wrong range', [(response) => rest(response, 5)], 'HOST sent the wrong part of the file', 1],
])('after %s, the error names the cause', async (...[, answers, message, requests]) => {
  const { result, offsets } = await download(answers)
  expect([result, offsets.length]).toEqual([expect.stringContaining(message), requests])
})

test('a download can start in the middle, or at the end of a file that is already complete', async () => {
  expect(await download([rest], { from: 500 })).toMatchObject({ result: 'complete', offsets: [500] })
  expect((await download([status(416)], { from: FILE.length })).result).toBe('complete')
})
