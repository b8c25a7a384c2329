import type { Artifact, Snapshot } from '@drover/protocol'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { writeArtifact } from '../store/artifacts.ts'
import { patchWorld } from '../world/patch-world.ts'

const OLD = 'v1.35.4+k3s1'
const world = useSite()

const restore = (snapshot: string, withK3s: boolean): Promise<TestAnswer> =>
  call(world.coordinator, 'POST /api/v1/clusters/home/restoration', {
    token: world.admin,
    body: { snapshot, withK3s },
  })

const copied = (name: string, version: string): void => {
  const { context } = world.coordinator
  const taken = { name, cluster: 'home', incarnation: 1, at: context.now() + 1, objects: 7, version }
  const file = {
    datastore: 'sqlite',
    bytes: 4096,
    sha256: 'a'.repeat(64),
    grade: 'consistent',
    token: '0123456789ab',
  }
  const snapshot = { ...taken, ...file } as Snapshot
  patchWorld(context.world, { copies: [{ snapshot, since: context.now(), from: null, word: 'asked' }] })
}

beforeEach(async () => {
  await world.begin()
  await world.until('done')
  const about = { kind: 'k3s', name: 'k3s', version: OLD, arch: 'amd64', size: 1, addedAt: 1 }
  await writeArtifact(world.coordinator.context.db, { ...about, sha256: 'b'.repeat(64) } as Artifact)
})

it("restoring with withK3s rolls all hosts and the spec back to the snapshot's k3s version", async () => {
  copied('before', OLD)
  const planned = await restore('before', true)
  expect(planned).toMatchObject({ status: 201 })
  expect(planned.text).toContain('finding.restore-k3s')
  expect(planned.text).not.toContain('"fatal"')
  const before = world.site.hosts.map(({ ledger }) => ledger.length)
  expect(await world.approve(planned)).toMatchObject({ status: 201 })
  await world.until('done')
  expect(world.coordinator.context.world.clusters.get('home')?.spec.k3s).toEqual({
    version: OLD,
    origin: 'file',
  })
  const told = world.site.hosts.map(({ ledger }, at) => ledger.slice(before[at]).map(({ kind }) => kind))
  expect(told[0]?.slice(0, 4)).toEqual(['binary.install', 'snapshot.fetch', 'k3s.restore', 'k3s.start'])
  expect(told[1]).toContain('binary.install')
  expect(world.site.hosts.map(({ facts }) => facts.binary?.version)).toEqual([OLD, OLD])
})

it('keeps the current k3s without withK3s, and refuses withK3s for a snapshot with no version', async () => {
  copied('before', OLD)
  copied('unknown', '')
  expect((await restore('before', false)).text).not.toContain('binary.install')
  expect(await restore('unknown', true)).toMatchObject({ status: 409, json: { code: 'snapshot.version' } })
})
