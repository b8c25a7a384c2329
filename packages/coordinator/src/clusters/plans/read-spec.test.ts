import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { connectHost, disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { type PlanResponse, formatMessage } from '@drover/protocol'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { writeArtifact } from '../../store/artifacts.ts'
import { createReleaseChannels } from '../../system/releases/release-channels.ts'
import { createReleaseChecksums } from '../../system/releases/release-checksums.ts'

// A local HTTP server stands in for upstream and serves the channels and checksum lists.
const fixture = {} as {
  server: Server
  files: Record<string, string>
  asked: string[]
  coordinator: TestCoordinator
  token: string
  site: ScriptedFleet
}
beforeEach(async () => {
  Object.assign(fixture, { files: {}, asked: [] })
  fixture.server = createServer(({ url = '' }, response) => {
    fixture.asked.push(url)
    const file = fixture.files[decodeURIComponent(url)]
    response.writeHead(file === undefined ? 404 : 200).end(file)
  })
  await new Promise<void>((resolve) => void fixture.server.listen(0, '127.0.0.1', resolve))
  const base = `http://127.0.0.1:${String((fixture.server.address() as AddressInfo).port)}`
  const coordinator = await startTestCoordinator()
  Object.assign(coordinator.context, {
    channels: createReleaseChannels({ base: `${base}/channels`, limitMs: 30_000 }),
    releases: createReleaseChecksums({ base, limitMs: 30_000 }),
  })
  Object.assign(fixture, {
    coordinator,
    token: await coordinator.token('admin'),
    site: await enrolServerAndWorker(coordinator),
  })
})
afterEach(async () => {
  await fixture.coordinator.remove()
  fixture.server.closeAllConnections()
  await new Promise((resolve) => void fixture.server.close(resolve))
})

/** Publishes a release and points the `stable` channel at it. */
const publish = (version: string, hash: string): void => {
  fixture.files['/channels/stable'] = version
  fixture.files[`/${version}/sha256sum-amd64.txt`] = `${hash.repeat(64)}  k3s\n`
}
const spec = (alias: string, origin = 'release'): string =>
  SMALL_SPEC.replace(/k3s: .*/, `k3s: { version: ${alias}, origin: ${origin} }`)

const post = (path: string, body: object): Promise<TestResponse> =>
  callApi(fixture.coordinator, `POST /api/v1/${path}`, { token: fixture.token, body })

const plan = async (text: string, query = ''): Promise<PlanResponse> => {
  const { status, json } = await post(`clusters/home/forecast${query}`, { spec: text })
  expect([status, json['message']]).toEqual([201, undefined])
  return json as unknown as PlanResponse
}
const apply = async (created: PlanResponse): Promise<void> => {
  expect((await post(`forecasts/${created.id}/approve`, { hash: created.hash })).status).toBe(201)
  await advanceSecondsUntil(fixture.coordinator, fixture.site, {
    until: () => runStateOf(fixture.coordinator) === 'done',
  })
}
const notes = ({ findings }: PlanResponse): string =>
  findings.map(({ said: message }) => formatMessage(message)).join('\n')
const version = (): unknown => fixture.coordinator.context.state.clusters.get('home')?.spec.k3s.version

it('resolves a version alias once, and keeps that release until an upgrade is requested', async () => {
  publish('v1.36.2+k3s1', 'a')
  const first = await plan(spec('stable'))
  expect(notes(first)).toContain('k3s v1.36.2+k3s1, the release that k3s calls stable now')
  await apply(first)
  expect(version()).toBe('v1.36.2+k3s1')

  publish('v1.36.3+k3s1', 'b')
  fixture.asked = []
  const again = await plan(spec('Stable'))
  expect([again.quiet, fixture.asked]).toEqual([true, []])
  expect(notes(again)).toContain('k3s v1.36.2+k3s1, as approved for stable')

  const newer = await plan(spec('stable'), '?upgrade=yes')
  expect([newer.quiet, notes(newer)]).toEqual([
    false,
    expect.stringContaining('k3s v1.36.3+k3s1, the release'),
  ])
})

it('replacing a k3s version with an alias for the same release needs approval, and pins it', async () => {
  publish('v1.36.2+k3s1', 'a')
  await apply(await plan(spec('v1.36.2+k3s1')))
  const aliased = await plan(spec('stable'))
  expect([aliased.phases, aliased.quiet]).toEqual([[], false])
  await apply(aliased)
  publish('v1.36.3+k3s1', 'b')
  expect((await plan(spec('stable'))).quiet).toBe(true)
  expect((await plan(spec('v1.36.2+k3s1'))).quiet).toBe(false)
})

it('keeps a version alias pinned when a dead host is replaced', async () => {
  publish('v1.36.2+k3s1', 'a')
  await apply(await plan(spec('stable')))
  const { coordinator, site } = fixture
  await disconnectHost(coordinator, site.hosts[1])
  delete site.nodes[site.hosts[1].name]
  coordinator.clock.advance(90_000)
  await connectHost(coordinator, site.hosts[0], site.nodes)
  const replacement = await post(`hosts/${site.hosts[1].name}/replacement`, {})
  await apply(replacement.json)

  publish('v1.36.3+k3s1', 'b')
  expect(notes(await plan(spec('stable')))).toContain('k3s v1.36.2+k3s1, as approved for stable')
})

it('resolves a patch version to its latest k3s build', async () => {
  publish('v1.36.2+k3s1', 'a')
  publish('v1.36.2+k3s3', 'a')
  expect(notes(await plan(spec('1.36.2')))).toContain('k3s v1.36.2+k3s3, the newest stable release of 1.36.2')
})

it("a failed k3s version lookup uses the newest cached release, or else reports the spec's line", async () => {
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
  await writeArtifact(fixture.coordinator.context.db, {
    ...file,
    version: 'v1.36.1+k3s1',
    sha256: 'c'.repeat(64),
  })
  expect(notes(await plan(spec('1.36')))).toContain(
    "k3s v1.36.1+k3s1, the newest in the coordinator's cache: what v1.36",
  )
  fixture.asked = []
  expect(notes(await plan(spec('latest', 'cache')))).toContain(
    "k3s v1.36.1+k3s1, the newest in the coordinator's cache",
  )
  // Only the question of who may approve the imported binary needs the release's checksums.
  expect(fixture.asked).toEqual(['/v1.36.1%2Bk3s1/sha256sum-amd64.txt'])
})
