import { createServer, type Server } from 'node:http'
import { createServer as createHttps } from 'node:https'
import type { AddressInfo } from 'node:net'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { PORTAL_HINT } from '@drover/protocol'
import { startProxy } from '@drover/test/kit/proxy/start-proxy.ts'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { createReleaseChecksums, type ReleaseChecksums } from './release-checksums.ts'

const SUMS = `${'a'.repeat(64)}  k3s\n`

const fixture = {} as {
  server: Server
  asked: string[]
  answer: number | null
  sums: ReleaseChecksums
  base: string
  location: string
  text: string
}
beforeEach(async () => {
  Object.assign(fixture, { asked: [], answer: 200, location: '', text: SUMS })
  fixture.server = createServer((request, response) => {
    fixture.asked.push(request.url ?? '')
    const status = request.url === '/there' ? 200 : fixture.answer
    if (status !== null) response.writeHead(status, { location: fixture.location }).end(fixture.text)
  })
  await new Promise<void>((resolve) => void fixture.server.listen(0, '127.0.0.1', resolve))
  fixture.base = `http://127.0.0.1:${String((fixture.server.address() as AddressInfo).port)}/mirror/`
  fixture.sums = createReleaseChecksums({ base: fixture.base, limitMs: 30_000 })
})
afterEach(async () => {
  fixture.server.closeAllConnections()
  await new Promise((resolve) => void fixture.server.close(resolve))
})

const read = (): ReturnType<ReleaseChecksums['read']> => fixture.sums.read('v1.36.2+k3s1', 'amd64')

it('fetches a checksum list from the configured mirror only once', async () => {
  expect((await Promise.all([read(), read()])).map(({ text }) => text)).toEqual([SUMS, SUMS])
  expect(await read()).toMatchObject({ text: SUMS, failure: null })
  expect(fixture.asked).toEqual(['/mirror/v1.36.2%2Bk3s1/sha256sum-amd64.txt'])
})

it("reports a timeout when the mirror doesn't respond", async () => {
  fixture.answer = null
  fixture.sums = createReleaseChecksums({ base: fixture.base, limitMs: 50 })
  expect(await read()).toMatchObject({
    url: expect.stringContaining('/mirror/v1.36.2%2Bk3s1/') as string,
    text: null,
    failure: 'no answer within 0.05 s',
  })
})

it("doesn't remember a failed checksum download", async () => {
  fixture.answer = 404
  expect(await read()).toMatchObject({
    text: null,
    failure: "it returned 404, so that release isn't published there",
  })
  fixture.answer = 200
  expect(await read()).toMatchObject({ text: SUMS })
  expect(fixture.asked).toHaveLength(2)
})

it('asks again when the first request gets no response in time', async () => {
  fixture.answer = null
  fixture.server.once('request', () => void (fixture.answer = 200))
  fixture.sums = createReleaseChecksums({ base: fixture.base, limitMs: 1000 })
  expect(await read()).toMatchObject({ text: SUMS })
})

it('rejects checksums over plain HTTP from a remote host, including after a redirect', async () => {
  const plain = "checksums aren't trusted over plain http"
  const sums = createReleaseChecksums({ base: 'http://mirror.invalid/k3s' })
  expect(await sums.read('v1.36.2+k3s1', 'amd64')).toMatchObject({ text: null, failure: plain })
  fixture.answer = 302
  fixture.location = 'http://mirror.invalid/sums'
  expect(await read()).toMatchObject({
    text: null,
    failure: `it redirects to mirror.invalid without HTTPS; ${PORTAL_HINT}`,
  })
})

it('follows a redirect to the checksum list', async () => {
  fixture.answer = 302
  fixture.location = '/there'
  expect(await read()).toMatchObject({ text: SUMS, failure: null })
  expect(fixture.asked.at(-1)).toBe('/there')
})

it('fetches checksums through the configured proxy', async () => {
  const proxy = await startProxy()
  const proxies = { http: '', https: proxy.url, except: '' }
  const { key, cert } = await certificatePair()
  const mirror = createHttps({ key, cert })
  await new Promise<void>((resolve) => void mirror.listen(0, '127.0.0.1', resolve))
  const host = `mirror.test:${String((mirror.address() as AddressInfo).port)}`
  const sums = createReleaseChecksums({ base: `https://${host}/k3s`, limitMs: 30_000, proxies })
  expect(await sums.read('v1.36.2+k3s1', 'amd64')).toMatchObject({
    failure: expect.stringContaining('self-signed certificate') as string,
  })
  expect(proxy.asked).toEqual([`CONNECT ${host}`])
  mirror.close()
  await proxy.stop()
})

it.each([
  ['<html>Log in to the hotel</html>', `it answered with a web page; ${PORTAL_HINT}`],
  ['Please log in', 'it has no checksums'],
])("the response %j is an error, and isn't remembered", async (text, failure) => {
  fixture.text = text
  expect(await read()).toMatchObject({ text: null, failure })
  fixture.text = SUMS
  expect(await read()).toMatchObject({ text: SUMS })
})
