import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import {
  binaryOf,
  context,
  create,
  DAY,
  drover,
  enrol,
  fixture,
  hashOf,
  hostOf,
  NEW,
  NEWER,
  settle,
  upstream,
  usePatchFleet,
  useUpstream,
  writeSpecs,
} from '@drover/test/kit/coordinator/patch-fleet.ts'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { runTask } from '../../fleet/task-runner.ts'
import { MIB } from '../../system/free-space.ts'
import { cancelDownloads, listCachedReleases, startDownload } from './release-cache.ts'
import { PRUNE_RELEASES_TASK } from './share-releases.ts'

usePatchFleet()

const placeCoordinator = (address = '10.0.1.200') => {
  Object.defineProperty(context(), 'location', { value: { addresses: [address], port: 8443 } })
  Object.assign(context(), { freeBytes: async () => 10e9 })
  Object.assign(context().state.hosts.get(hostOf().id), { address: hostOf().ip })
}

beforeEach(async () => {
  await create(1, { autoPatch: 'false' })
  placeCoordinator()
})
afterEach(() => cancelDownloads(context()))

const plan = async (version: string, token = fixture.fleet.admin): Promise<string> => {
  writeSpecs({ version, autoPatch: 'false' })
  const { out } = await fixture.fleet.cli(
    ['plan', '-f', `${fixture.fleet.folder}/edge-1.yaml`, '-o', 'json'],
    token,
  )
  return /fc-\w+/.exec(out)?.[0] ?? 'refused'
}

/** Leaves the host with an open order to install the release. */
const startUpgrade = async () => {
  writeSpecs({ version: NEW, autoPatch: 'false' })
  await drover(`apply -f ${fixture.fleet.folder}/edge-1.yaml --yes`)
  await fixture.fleet.coordinator.plan()
}

const ask = (remoteAddress = hostOf().ip, headers = {}) =>
  fixture.fleet.coordinator.app.inject({
    url: `/artifacts/sha256/${hashOf(NEW)}`,
    remoteAddress,
    headers,
    payloadAsStream: true,
  })
const bodyOf = (response: Awaited<ReturnType<typeof ask>>) => text(response.stream())

const upstreamRequest = async (count = 1) => {
  await expect.poll(() => upstream.downloads.length).toBe(count)
  return upstream.downloads[count - 1]
}
const cached = () => readdirSync(context().dataDir.releaseCache)

/** Sends the binary byte by byte until the requests have their responses. Returns those, and the unsent rest. */
const trickleUntil = async (requests: ReturnType<typeof ask>[]) => {
  const sender = (await upstreamRequest()).writeHead(200, { 'content-length': binaryOf(NEW).length })
  let sent = 0
  const timer = setInterval(() => sender.write(binaryOf(NEW).slice(sent, (sent += 1))), 5)
  const responses = await Promise.all(requests).finally(() => clearInterval(timer))
  return { sender, responses, rest: binaryOf(NEW).slice(sent) }
}

it('local hosts read one download while it arrives, and a host elsewhere gets nothing', async () => {
  await startUpgrade()
  const { sender, responses, rest } = await trickleUntil([ask(), ask(hostOf().ip, { range: 'bytes=4-' })])
  sender.end(rest)
  expect(await Promise.all(responses.map(bodyOf))).toEqual([binaryOf(NEW), binaryOf(NEW).slice(4)])
  expect([await bodyOf(await ask()), upstream.downloads.length]).toEqual([binaryOf(NEW), 1])
  expect((await ask('203.0.113.9')).statusCode).toBe(404)
  await settle()
  await fixture.fleet.step(2 * DAY)
  await runTask(context(), PRUNE_RELEASES_TASK)
  expect(cached()).toEqual([hashOf(NEW)])
})

it('a download that stalls breaks off for the host, which is then sent upstream', async () => {
  await startUpgrade()
  const { responses } = await trickleUntil([ask()])
  const timer = setInterval(() => fixture.fleet.coordinator.clock.advance(15_000), 50)
  await expect(bodyOf(responses[0]).finally(() => clearInterval(timer))).rejects.toThrow(
    /broken off|destroyed/,
  )
  expect((await ask()).statusCode).toBe(404)
})

it.each([
  ['is refused', (response: ServerResponse) => response.writeHead(403).end()],
  ['has the wrong hash', (response: ServerResponse) => response.end('other')],
])('a download that %s leaves nothing, and the host is sent upstream', async (_, answer) => {
  await startUpgrade()
  answer(await upstreamRequest())
  await expect.poll(() => JSON.stringify(fixture.fleet.coordinator.lines)).toContain('each host downloads it')
  expect([(await ask()).statusCode, cached()]).toEqual([404, []])
})

it('an image archive that is listed with two hashes is named in the plan', async () => {
  const amd64 = ['a', 'b'].map((digit) => ({ name: 'own.tar', sha256: digit.repeat(64) }))
  const spec = {
    cluster: 'edge-1',
    k3s: { version: NEW, images: { amd64 } },
    servers: { names: [hostOf().name] },
    snapshots: false,
  }
  const { out, err } = await fixture.fleet.cli([
    'plan',
    '-f',
    fixture.fleet.write('twice.yaml', JSON.stringify(spec)),
  ])
  expect(out + err).toContain('k3s.images.amd64 lists own.tar with different hashes')
  expect(out + err).not.toContain('a bug in Drover')
})

it('a coordinator with little disk space downloads nothing', async () => {
  Object.assign(context(), { freeBytes: async () => 1.5e9 })
  await startUpgrade()
  expect([(await ask()).statusCode, upstream.downloads]).toEqual([404, []])
})

it('downloads that each fit, but not together, leave the spare disk space alone', async () => {
  const size = 100 * MIB
  Object.assign(context(), { freeBytes: async () => 2048 * MIB + 2.5 * size })
  for (const digit of ['1', '2', '3', '4'])
    startDownload(context(), { version: NEW, name: 'k3s', sha256: digit.repeat(64) })
  await upstreamRequest(4)
  for (const sender of upstream.downloads) sender.writeHead(200, { 'content-length': size })
  const timer = setInterval(() => upstream.downloads.forEach((sender) => sender.write('a')), 5)
  onTestFinished(() => clearInterval(timer))
  const refusals = () => JSON.stringify(fixture.fleet.coordinator.lines).match(/each host downloads it/g)
  await expect.poll(() => [refusals()?.length, cached().length]).toEqual([2, 2])
})

it("after a restart, a host's request starts the download again", async () => {
  await startUpgrade()
  await upstreamRequest()
  await cancelDownloads(context())
  await fixture.fleet.restart(0)
  useUpstream()
  placeCoordinator()
  const [response] = await Promise.all([
    ask(),
    upstreamRequest(2).then((sender) => sender.end(binaryOf(NEW))),
  ])
  expect(await bodyOf(response)).toBe(binaryOf(NEW))
})

it("only the newest plan's release is kept, until that plan is discarded", async () => {
  await plan(NEW)
  await upstreamRequest().then((sender) => sender.end(binaryOf(NEW)))
  await expect.poll(cached).toEqual([hashOf(NEW)])
  const id = await plan(NEWER)
  await runTask(context(), PRUNE_RELEASES_TASK)
  expect(await listCachedReleases(context())).toEqual([hashOf(NEWER)])
  await drover(`discard ${id}`)
  await runTask(context(), PRUNE_RELEASES_TASK)
  expect(await listCachedReleases(context())).toEqual([])
})

it("a viewer's plan, a rollback and a plan for another network start no download", async () => {
  expect(await plan(NEW, await fixture.fleet.coordinator.token('viewer'))).toBe('refused')
  expect(await plan('v1.36.1+k3s1')).toMatch(/^fc-/)
  placeCoordinator('192.168.1.2')
  await plan(NEW)
  expect(await listCachedReleases(context())).toEqual([])
})

it('a cluster of two architectures needs one download for each', async () => {
  await fixture.fleet.coordinator.remove()
  await enrol(3)
  placeCoordinator()
  const hosts = fixture.fleet.sites.map(({ host }) => host)
  Object.assign(context().location, { addresses: hosts.map(({ ip }) => ip) })
  for (const [at, host] of hosts.entries()) {
    const row = context().state.hosts.get(host.id)
    Object.assign(row, { address: host.ip })
    Object.assign(row?.inventory.sections.hardware?.os, { arch: at === 0 ? 'amd64' : 'arm64' })
  }
  const spec = `cluster: mixed\nk3s: ${NEW}\nservers: [edge-1-host]\nagents: [edge-2-host, edge-3-host]`
  expect(await drover(`plan -f ${fixture.fleet.write('mixed.yaml', spec)}`)).toContain('fc-')
  await upstreamRequest(2)
  expect(upstream.downloads.map(({ req }) => req.url?.split('/').at(-1) ?? '').toSorted()).toEqual([
    'k3s',
    'k3s-arm64',
  ])
})

it('a release that is requested before its plan is kept for that plan, and downloaded once', async () => {
  const prefetch = async (version: string) => {
    const response = await fixture.fleet.coordinator.app.inject({
      method: 'POST',
      url: '/api/v1/artifacts/prefetch',
      headers: { authorization: `Bearer ${fixture.fleet.admin}` },
      payload: { version, arch: 'amd64' },
    })
    return response.json<unknown>()
  }
  expect([await prefetch('../x'), await prefetch(NEW)]).toEqual([{ sha256: null }, { sha256: hashOf(NEW) }])
  const sender = await upstreamRequest()
  await runTask(context(), PRUNE_RELEASES_TASK)
  await startUpgrade()
  sender.end(binaryOf(NEW))
  await expect.poll(cached).toEqual([hashOf(NEW)])
  expect(upstream.downloads).toHaveLength(1)
})

it('a download reads the free disk space for each MiB, and not for each packet', async () => {
  const content = Buffer.alloc(8 * MIB, 1)
  const sha256 = createHash('sha256').update(content).digest('hex')
  const freeBytes = vi.fn<() => Promise<number>>(async () => 10e9)
  Object.assign(context(), { freeBytes })
  startDownload(context(), { version: NEW, name: 'k3s', sha256 })
  ;(await upstreamRequest()).writeHead(200, { 'content-length': content.length }).end(content)
  await expect.poll(cached).toEqual([sha256])
  expect(freeBytes.mock.calls.length).toBeLessThan(12)
})
