import type { Artifact, Snapshot } from '@drover/protocol'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { writeArtifact } from '../../store/artifacts.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'

const OLD = 'v1.35.4+k3s1'
const fixture = useSite()

const restore = (snapshot: string, withK3s: boolean): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'POST /api/v1/clusters/home/restoration', {
    token: fixture.admin,
    body: { snapshot, withK3s },
  })

const addBackup = (name: string, version: string): void => {
  const { context } = fixture.coordinator
  const taken = { name, cluster: 'home', incarnation: 1, at: context.now() + 1, objects: 7, version }
  const file = {
    datastore: 'sqlite',
    bytes: 4096,
    sha256: 'a'.repeat(64),
    grade: 'consistent',
    token: '0123456789ab',
  }
  const snapshot = { ...taken, ...file } as Snapshot
  applyChanges(context.state, { backups: [{ snapshot, since: context.now(), from: null, word: 'asked' }] })
}

beforeEach(async () => {
  await fixture.startRun()
  await fixture.until('done')
  const artifact = { kind: 'k3s', name: 'k3s', version: OLD, arch: 'amd64', size: 1, addedAt: 1 }
  await writeArtifact(fixture.coordinator.context.db, { ...artifact, sha256: 'b'.repeat(64) } as Artifact)
})

it("restoring with withK3s rolls all hosts and the spec back to the snapshot's k3s version", async () => {
  addBackup('before', OLD)
  const planned = await restore('before', true)
  expect(planned).toMatchObject({ status: 201 })
  expect(planned.text).toContain('finding.restore-k3s')
  expect(planned.text).not.toContain('"fatal"')
  const before = fixture.site.hosts.map(({ ledger }) => ledger.length)
  expect(await fixture.approve(planned)).toMatchObject({ status: 201 })
  await fixture.until('done')
  expect(fixture.coordinator.context.state.clusters.get('home')?.spec.k3s).toEqual({
    version: OLD,
    origin: 'file',
  })
  const steps = fixture.site.hosts.map(({ ledger }, at) => ledger.slice(before[at]).map(({ kind }) => kind))
  expect(steps[0]?.slice(0, 4)).toEqual(['binary.install', 'snapshot.fetch', 'k3s.restore', 'k3s.start'])
  expect(steps[1]).toContain('binary.install')
  expect(fixture.site.hosts.map(({ facts }) => facts.binary?.version)).toEqual([OLD, OLD])
})

it('a restore keeps the current k3s by default, and --with-k3s needs a snapshot with a version', async () => {
  addBackup('before', OLD)
  addBackup('unknown', '')
  expect((await restore('before', false)).text).not.toContain('binary.install')
  expect(await restore('unknown', true)).toMatchObject({ status: 409, json: { code: 'snapshot.version' } })
})
