import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { driveUntil, enrolSite, runState, type Site, SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { type ForecastShown, render } from '@drover/protocol'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { writeArtifact } from '../store/artifacts.ts'
import { createReleaseChannels } from './release-channels.ts'
import { createReleaseSums } from './release-sums.ts'

// A local HTTP server stands in for upstream and serves the channels and checksum lists.
const held = {} as {
  server: Server
  files: Record<string, string>
  asked: string[]
  coordinator: TestCoordinator
  token: string
  site: Site
}
beforeEach(async () => {
  Object.assign(held, { files: {}, asked: [] })
  held.server = createServer(({ url = '' }, response) => {
    held.asked.push(url)
    const file = held.files[decodeURIComponent(url)]
    response.writeHead(file === undefined ? 404 : 200).end(file)
  })
  await new Promise<void>((resolve) => void held.server.listen(0, '127.0.0.1', resolve))
  const base = `http://127.0.0.1:${String((held.server.address() as AddressInfo).port)}`
  const coordinator = await startTestCoordinator()
  const { now } = coordinator.context
  Object.assign(coordinator.context, {
    channels: createReleaseChannels({ base: `${base}/channels`, now, limitMs: 30_000 }),
    releases: createReleaseSums({ base, now, limitMs: 30_000 }),
  })
  Object.assign(held, {
    coordinator,
    token: await coordinator.token('admin'),
    site: await enrolSite(coordinator),
  })
})
afterEach(async () => {
  await held.coordinator.remove()
  held.server.closeAllConnections()
  await new Promise((resolve) => void held.server.close(resolve))
})

/** Publishes a release and points the `stable` channel at it. */
const publish = (version: string, hash: string): void => {
  held.files['/channels/stable'] = version
  held.files[`/${version}/sha256sum-amd64.txt`] = `${hash.repeat(64)}  k3s\n`
}
const spec = (word: string, origin = 'release'): string =>
  SMALL.replace(/k3s: .*/, `k3s: { version: ${word}, origin: ${origin} }`)

const post = (path: string, body: object): Promise<TestAnswer> =>
  call(held.coordinator, `POST /api/v1/${path}`, { token: held.token, body })

const plan = async (text: string, query = ''): Promise<ForecastShown> => {
  const { status, json } = await post(`clusters/home/forecast${query}`, { spec: text })
  expect([status, json['message']]).toEqual([201, undefined])
  return json as unknown as ForecastShown
}
const apply = async (forecast: ForecastShown): Promise<void> => {
  expect((await post(`forecasts/${forecast.id}/approve`, { hash: forecast.hash })).status).toBe(201)
  await driveUntil(held.coordinator, held.site, { until: () => runState(held.coordinator) === 'done' })
}
const notes = ({ findings }: ForecastShown): string => findings.map(({ said }) => render(said)).join('\n')
const version = (): unknown => held.coordinator.context.world.clusters.get('home')?.spec.k3s.version

it('resolves a version alias once, and keeps that release until an upgrade is requested', async () => {
  publish('v1.36.2+k3s1', 'a')
  const first = await plan(spec('stable'))
  expect(notes(first)).toContain('k3s v1.36.2+k3s1, the release that k3s calls stable now')
  await apply(first)
  expect(version()).toBe('v1.36.2+k3s1')

  publish('v1.36.3+k3s1', 'b')
  held.asked = []
  const again = await plan(spec('Stable'))
  expect([again.quiet, held.asked]).toEqual([true, []])
  expect(notes(again)).toContain('k3s v1.36.2+k3s1, as approved for stable')

  const newer = await plan(spec('stable'), '?upgrade=yes')
  expect([newer.quiet, notes(newer)]).toEqual([
    false,
    expect.stringContaining('k3s v1.36.3+k3s1, the release'),
  ])
})

it('needs approval to replace a tag with an alias for the same release, which then stays pinned', async () => {
  publish('v1.36.2+k3s1', 'a')
  await apply(await plan(spec('v1.36.2+k3s1')))
  const worded = await plan(spec('stable'))
  expect([worded.phases, worded.quiet]).toEqual([[], false])
  await apply(worded)
  publish('v1.36.3+k3s1', 'b')
  expect((await plan(spec('stable'))).quiet).toBe(true)
  expect((await plan(spec('v1.36.2+k3s1'))).quiet).toBe(false)
})

it('resolves a patch version to its latest k3s build', async () => {
  publish('v1.36.2+k3s1', 'a')
  publish('v1.36.2+k3s3', 'a')
  expect(notes(await plan(spec('1.36.2')))).toContain('k3s v1.36.2+k3s3, the newest stable release of 1.36.2')
})

it('falls back to the newest cached release when upstream fails, or reports the spec line if there is none', async () => {
  const refused = await post('clusters/home/forecast', { spec: spec('1.36') })
  expect([refused.status, refused.json['faults']]).toEqual([
    422,
    [
      expect.objectContaining({
        path: 'k3s.version',
        line: 2,
        value: '1.36',
        reason: expect.stringMatching(
          /\/channels\/v1\.36: it returned 404\), and the coordinator's cache has no k3s 1\.36/,
        ) as string,
      }),
    ],
  ])
  const file = { name: 'k3s', kind: 'k3s', arch: 'amd64', size: 1, addedAt: 1 } as const
  await writeArtifact(held.coordinator.context.db, {
    ...file,
    version: 'v1.36.1+k3s1',
    sha256: 'c'.repeat(64),
  })
  expect(notes(await plan(spec('1.36')))).toContain(
    "k3s v1.36.1+k3s1, the newest in the coordinator's cache: what v1.36",
  )
  held.asked = []
  expect(notes(await plan(spec('latest', 'cache')))).toContain(
    "k3s v1.36.1+k3s1, the newest in the coordinator's cache",
  )
  expect(held.asked).toEqual([])
})
