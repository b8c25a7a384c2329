import { Readable } from 'node:stream'
import { createHash } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { EMPTY_MANIFEST, textDigest } from '@drover/protocol'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { desiredManifests } from '../../core/planner/addons/index.ts'
import { writeArtifact } from '../../store/artifacts.ts'
import { storeInCache } from '../../hosts/releases/artifact-cache.ts'

const FILE = 'a k3s binary'
const SHA = createHash('sha256').update(FILE).digest('hex')
const fixture = {} as { coordinator: TestCoordinator; token: string }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.token = await fixture.coordinator.token('admin')
  const { db, dataDir } = fixture.coordinator.context
  writeFileSync(join(dataDir.artifacts, SHA), FILE)
  const options = { name: 'k3s', kind: 'k3s', version: 'v1.36.2+k3s1', arch: 'amd64' } as const
  await writeArtifact(db, { ...options, sha256: SHA, size: FILE.length, addedAt: 1 })
})
afterEach(() => fixture.coordinator.remove())

const request = (line: Parameters<typeof callApi>[1], body?: object): Promise<TestResponse> =>
  callApi(fixture.coordinator, line, { token: fixture.token, ...(body === undefined ? {} : { body }) })
const fileExists = (): boolean => existsSync(join(fixture.coordinator.root, 'artifacts', SHA))

it('DELETE /artifacts removes a cached file, and returns 404 the second time', async () => {
  expect(await request(`DELETE /api/v1/artifacts/${SHA}`)).toMatchObject({
    status: 200,
    json: { removed: SHA, usedBy: [] },
  })
  expect([fileExists(), (await request('GET /api/v1/artifacts')).json]).toEqual([false, []])
  expect((await request(`DELETE /api/v1/artifacts/${SHA}`)).status).toBe(404)
})

it("a cached file can't be removed while a run needs it, and removal lists the clusters that use it", async () => {
  const { coordinator } = fixture
  const site = await enrolServerAndWorker(coordinator)
  const spec = SMALL_SPEC.replace('a'.repeat(64), SHA)
  const { id, hash } = (await request('POST /api/v1/clusters/home/forecast', { spec })).json
  await request(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
  const refused = await request(`DELETE /api/v1/artifacts/${SHA}`)
  expect([refused.status, refused.json['message'], fileExists()]).toEqual([
    409,
    expect.stringMatching(/^run run-\w+ of cluster home needs this file/),
    true,
  ])
  await advanceSecondsUntil(coordinator, site, { until: () => runStateOf(coordinator) === 'done' })
  expect((await request(`DELETE /api/v1/artifacts/${SHA}`)).json).toEqual({ removed: SHA, usedBy: ['home'] })
})

it('the coordinator serves the add-on manifests of approved specs by their SHA-256', async () => {
  const { coordinator } = fixture
  await enrolServerAndWorker(coordinator)
  const manifest = '{ apiVersion: v1, kind: Pod, metadata: { name: web } }'
  const spec = `${SMALL_SPEC}addons:\n  - { name: apps, manifest: ${JSON.stringify(manifest)} }\n`
  const { id, hash } = (await request('POST /api/v1/clusters/home/forecast', { spec })).json
  await request(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
  const cluster = coordinator.context.state.clusters.get('home')
  const wanted = cluster && desiredManifests(cluster).find(({ name }) => name === 'apps')
  const got = await callApi(coordinator, `GET /artifacts/sha256/${wanted?.sha256 ?? ''}`)
  expect([got.status, textDigest(got.text), got.text.includes(manifest)]).toEqual([200, wanted?.sha256, true])
  expect((await callApi(coordinator, `GET /artifacts/sha256/${textDigest(EMPTY_MANIFEST)}`)).text).toBe(
    EMPTY_MANIFEST,
  )
})

it.each([
  ['bytes=4-', 206, '456789', 'bytes 4-9/10'],
  ['bytes=10-', 200, '0123456789', undefined],
  ['bytes=1-2', 200, '0123456789', undefined],
])('a download with the range %s gets status %i', async (...[range, status, text, contentRange]) => {
  const { coordinator } = fixture
  const { sha256 } = await storeInCache(
    coordinator.context.dataDir,
    Readable.from([Buffer.from('0123456789')]),
  )
  const got = await callApi(coordinator, `GET /artifacts/sha256/${sha256}`, { headers: { range } })
  expect([got.status, got.text, got.headers['content-range']]).toEqual([status, text, contentRange])
})
