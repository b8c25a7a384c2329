import { createHash } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { EMPTY_MANIFEST, textDigest } from '@drover/protocol'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { driveUntil, enrolSite, runState, SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { wantedManifests } from '../core/planner/addons/index.ts'
import { writeArtifact } from '../store/artifacts.ts'

const FILE = 'a k3s binary'
const SHA = createHash('sha256').update(FILE).digest('hex')
const held = {} as { coordinator: TestCoordinator; token: string }
beforeEach(async () => {
  held.coordinator = await startTestCoordinator()
  held.token = await held.coordinator.token('admin')
  const { db, home } = held.coordinator.context
  writeFileSync(join(home.artifacts, SHA), FILE)
  const about = { name: 'k3s', kind: 'k3s', version: 'v1.36.2+k3s1', arch: 'amd64' } as const
  await writeArtifact(db, { ...about, sha256: SHA, size: FILE.length, addedAt: 1 })
})
afterEach(() => held.coordinator.remove())

const ask = (line: Parameters<typeof call>[1], body?: object): Promise<TestAnswer> =>
  call(held.coordinator, line, { token: held.token, ...(body === undefined ? {} : { body }) })
const isThere = (): boolean => existsSync(join(held.coordinator.root, 'artifacts', SHA))

it('removes a cached file, and returns 404 the second time', async () => {
  expect(await ask(`DELETE /api/v1/artifacts/${SHA}`)).toMatchObject({
    status: 200,
    json: { removed: SHA, usedBy: [] },
  })
  expect([isThere(), (await ask('GET /api/v1/artifacts')).json]).toEqual([false, []])
  expect((await ask(`DELETE /api/v1/artifacts/${SHA}`)).status).toBe(404)
})

it('refuses to remove a file that an open run needs, and later lists the clusters that use it', async () => {
  const { coordinator } = held
  const site = await enrolSite(coordinator)
  const spec = SMALL.replace('a'.repeat(64), SHA)
  const { id, hash } = (await ask('POST /api/v1/clusters/home/forecast', { spec })).json
  await ask(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
  const refused = await ask(`DELETE /api/v1/artifacts/${SHA}`)
  expect([refused.status, refused.json['message'], isThere()]).toEqual([
    409,
    expect.stringMatching(/^run run-\w+ of cluster home needs this file/),
    true,
  ])
  await driveUntil(coordinator, site, { until: () => runState(coordinator) === 'done' })
  expect((await ask(`DELETE /api/v1/artifacts/${SHA}`)).json).toEqual({ removed: SHA, usedBy: ['home'] })
})

it('serves the manifests of approved specs by digest', async () => {
  const { coordinator } = held
  await enrolSite(coordinator)
  const manifest = '{ apiVersion: v1, kind: Pod, metadata: { name: web } }'
  const spec = `${SMALL}addons:\n  - { name: apps, manifest: ${JSON.stringify(manifest)} }\n`
  const { id, hash } = (await ask('POST /api/v1/clusters/home/forecast', { spec })).json
  await ask(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
  const cluster = coordinator.context.world.clusters.get('home')
  const [wanted] = cluster === undefined ? [] : wantedManifests(cluster)
  const got = await call(coordinator, `GET /artifacts/sha256/${wanted?.sha256 ?? ''}`)
  expect([got.status, textDigest(got.text), got.text.includes(manifest)]).toEqual([200, wanted?.sha256, true])
  expect((await call(coordinator, `GET /artifacts/sha256/${textDigest(EMPTY_MANIFEST)}`)).text).toBe(
    EMPTY_MANIFEST,
  )
})
