import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { PORTAL_HINT } from '@drover/protocol'
import { startProxy } from '@drover/test/kit/proxy/start-proxy.ts'
import { channelServerUrlOf, createReleaseChannels, type ReleaseChannels } from './release-channels.ts'

/** The fake channel server's response for a path: a redirect target, or a status and body. */
type FakeResponse = string | readonly [status: number, text: string]

const fixture = {} as {
  server: Server
  asked: string[]
  answers: Record<string, FakeResponse>
  base: string
  channels: ReleaseChannels
}
beforeEach(async () => {
  Object.assign(fixture, { asked: [], answers: {} })
  fixture.server = createServer((request, response) => {
    const path = request.url ?? ''
    fixture.asked.push(path)
    const answer = fixture.answers[path] ?? [404, 'no such channel']
    if (typeof answer === 'string') response.writeHead(302, { location: answer }).end()
    else if (answer[0] !== 0) response.writeHead(answer[0]).end(answer[1])
  })
  await new Promise<void>((resolve) => void fixture.server.listen(0, '127.0.0.1', resolve))
  fixture.base = `http://127.0.0.1:${String((fixture.server.address() as AddressInfo).port)}/channels`
  fixture.channels = createReleaseChannels({
    base: `${fixture.base}/`,
    limitMs: 30_000,
  })
})
afterEach(async () => {
  fixture.server.closeAllConnections()
  await new Promise((resolve) => void fixture.server.close(resolve))
})

it.each([
  ['the page of the release', 'https://github.invalid/k3s-io/k3s/releases/tag/v1.36.2+k3s1'],
  ['the same with its plus encoded', 'https://github.invalid/k3s-io/k3s/releases/tag/v1.36.2%2Bk3s1'],
  ['the tag itself, from a mirror', [200, 'v1.36.2+k3s1\n']],
  ['the tag as mirrors of images write it', [200, 'v1.36.2-k3s1']],
] as const)('resolves a channel from %s with a single request', async (_, answer) => {
  fixture.answers['/channels/stable'] = answer
  expect(await fixture.channels.read('stable')).toEqual({
    url: `${fixture.base}/stable`,
    version: 'v1.36.2+k3s1',
  })
  expect(fixture.asked).toEqual(['/channels/stable'])
})

it('a k3s channel lookup follows redirects, but fails on a redirect loop', async () => {
  fixture.answers = { '/channels/latest': '/moved/latest', '/moved/latest': [200, 'v1.36.2+k3s1'] }
  expect(await fixture.channels.read('latest')).toMatchObject({ version: 'v1.36.2+k3s1' })
  fixture.answers['/moved/latest'] = '/channels/latest'
  expect(await fixture.channels.read('latest')).toMatchObject({ failure: 'it returned 302' })
})

it('a failed lookup of an unknown k3s channel also returns the current stable release', async () => {
  fixture.answers['/channels/stable'] = [200, 'v1.36.2+k3s1']
  expect(await fixture.channels.read('v1.99')).toEqual({
    url: `${fixture.base}/v1.99`,
    version: null,
    failure: 'it returned 404',
    stable: 'v1.36.2+k3s1',
  })
})

it.each([
  [
    'a page in the way',
    [200, '<html>Log in to the hotel</html>'],
    `it answered with a web page; ${PORTAL_HINT}`,
  ],
  ['another text', [200, 'hello'], 'it named no release'],
  [
    'a pre-release',
    '/releases/tag/v1.37.0-rc1%2Bk3s1',
    "it named v1.37.0-rc1+k3s1, which isn't a final release of k3s",
  ],
  ['a fault', [500, ''], 'it returned 500'],
] as const)('fails to resolve a channel on %s', async (_, answer, failure) => {
  fixture.answers['/channels/latest'] = answer
  expect(await fixture.channels.read('latest')).toMatchObject({
    version: null,
    failure,
  })
})

it("times out when the channel server doesn't respond", async () => {
  fixture.answers['/channels/stable'] = [0, '']
  const channels = createReleaseChannels({ base: fixture.base, limitMs: 50 })
  expect(await channels.read('stable')).toMatchObject({ failure: 'no answer within 0.05 s' })
})

it('a lookup tries twice, and remembers neither a failure nor a release', async () => {
  fixture.answers['/channels/stable'] = [503, '']
  expect(await fixture.channels.read('stable')).toMatchObject({ failure: 'it returned 503' })
  expect(fixture.asked).toHaveLength(2)
  fixture.answers['/channels/stable'] = [200, 'v1.36.2+k3s1']
  expect(await fixture.channels.read('stable')).toMatchObject({ version: 'v1.36.2+k3s1' })
  fixture.answers['/channels/stable'] = [200, 'v1.36.3+k3s1']
  expect(await fixture.channels.read('stable')).toMatchObject({ version: 'v1.36.3+k3s1' })
})

it('a k3s channel lookup rejects plain HTTP to a remote host, including after a redirect', async () => {
  fixture.answers['/channels/stable'] = 'http://mirror.invalid/stable'
  expect(await fixture.channels.read('stable')).toMatchObject({
    failure: `it redirects to mirror.invalid without HTTPS; ${PORTAL_HINT}`,
  })
  const failure = "it isn't trusted over plain http"
  const remote = createReleaseChannels({ base: 'http://mirror.invalid/k3s' })
  expect(await remote.read('stable')).toMatchObject({ failure })
})

it('a k3s channel lookup goes through the configured proxy', async () => {
  const proxy = await startProxy()
  const proxies = { http: '', https: proxy.url, except: '' }
  const host = `update.test:${new URL(fixture.base).port}`
  const channels = createReleaseChannels({ base: `https://${host}`, limitMs: 30_000, proxies })
  // The test server doesn't speak TLS, so only the proxy's CONNECT is checked.
  expect(await channels.read('stable')).toMatchObject({ version: null })
  expect(proxy.asked).toEqual([`CONNECT ${host}`])
  await proxy.stop()
})

it("the channel server URL is the configured one, or else the mirror's, or else upstream's", () => {
  const releaseBase = 'https://mirror.example/k3s/'
  expect(channelServerUrlOf({})).toBe('https://update.k3s.io/v1-release/channels')
  expect(channelServerUrlOf({ releaseBase })).toBe('https://mirror.example/k3s/channels')
  expect(channelServerUrlOf({ releaseBase, channelBase: 'https://c.example' })).toBe('https://c.example')
})
