import type { Snapshot } from '@drover/protocol'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { enrolLarge, enrolSite, LARGE, type Site, SMALL, step } from '@drover/test/kit/coordinator/drive.ts'
import { cutHost, enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it, vi } from 'vitest'
import { patchWorld } from '../world/patch-world.ts'

/** Adds one spare host, which belongs to no cluster, to a site. */
const withSpare =
  (enrol: (coordinator: TestCoordinator) => Promise<Site>) =>
  async (coordinator: TestCoordinator): Promise<Site> => {
    const { hosts, nodes } = await enrol(coordinator)
    const spare = makeScriptedHost({ name: 'node-9', ip: '10.0.0.19', labels: { role: 'spare' } })
    await enrolHost(coordinator, spare)
    return { hosts: [...hosts, spare], nodes }
  }

describe.each([
  ['the only server', { enrol: enrolSite, spec: SMALL, datastore: 'sqlite' }],
  ['all three servers', { enrol: enrolLarge, spec: LARGE, datastore: 'etcd' }],
] as const)('after losing %s of a cluster', (_which, { enrol, spec, datastore }) => {
  const world = useSite(withSpare(enrol))
  const restore = (body: object): Promise<TestAnswer> =>
    call(world.coordinator, 'POST /api/v1/clusters/home/restoration', {
      token: world.admin,
      body: { snapshot: null, ...body },
    })
  const told = (name: string): readonly string[] =>
    world.site.hosts.find((host) => host.name === name)?.ledger.map(({ kind }) => kind) ?? []

  const copy = (): void => {
    const { context } = world.coordinator
    const taken = { name: 'snapshot-1', cluster: 'home', incarnation: 1, at: context.now() + 1, objects: 7 }
    const file = {
      datastore,
      bytes: 4096,
      sha256: 'a'.repeat(64),
      grade: 'consistent',
      token: '0123456789ab',
    }
    const snapshot = { ...taken, ...file, version: 'v1.36.2+k3s1' } as Snapshot
    patchWorld(context.world, { copies: [{ snapshot, since: context.now(), from: null, word: 'asked' }] })
  }
  const lose = async (): Promise<void> => {
    for (const host of world.site.hosts)
      if (host.labels['role'] === 'server') await cutHost(world.coordinator, host)
    for (let second = 0; second < 60; second += 1) await step(world.coordinator, world.site)
  }

  it('planning holds no lock while it fetches release checksums, and fails if the backup is deleted meanwhile', async () => {
    await world.approve(await world.forecast(spec))
    await world.until('done')
    copy()
    await lose()
    const { context } = world.coordinator
    const clusters = [...context.world.clusters.values()].map((cluster) => ({
      ...cluster,
      spec: { ...cluster.spec, k3s: { version: cluster.spec.k3s.version, origin: 'release' as const } },
    }))
    patchWorld(context.world, { clusters })
    const sums = Promise.withResolvers<Awaited<ReturnType<typeof context.releases.read>>>()
    const read = vi.spyOn(context.releases, 'read').mockReturnValue(sums.promise)
    const planned = restore({ onto: 'node-9' })
    await vi.waitUntil(() => read.mock.calls.length > 0, { timeout: 30_000 })
    const deletedCopies = [{ cluster: 'home', name: 'snapshot-1' }]
    const dropped = context.turn(async () => patchWorld(context.world, { deletedCopies }))
    sums.resolve({ url: '', text: '', failure: null })
    await dropped
    expect((await planned).json).toMatchObject({ code: 'snapshot.unknown' })
  })

  it('restores a backup onto another host and reconnects the agent nodes', async () => {
    await world.approve(await world.forecast(spec))
    await world.until('done')
    copy()
    expect(await restore({ onto: 'node-9' })).toMatchObject({ status: 409 })
    await lose()
    const planned = await restore({ onto: 'node-9' })
    expect(planned).toMatchObject({ status: 201 })
    expect(planned.text).toContain('finding.restore-onto')
    expect(await world.approve(planned)).toMatchObject({ status: 201 })
    await world.until('done')
    expect(told('node-9').filter((kind) => !kind.startsWith('schedule') && kind !== 'node.delete')).toEqual([
      'binary.install',
      'k3s.config',
      'snapshot.fetch',
      'k3s.restore',
      'k3s.start',
      'snapshot.take',
    ])
    expect(Object.keys(world.site.nodes).toSorted()).toEqual(['node-2', 'node-9'])
    expect(told('node-2').slice(-2)).toEqual(['k3s.config', 'k3s.start'])
    const cluster = world.coordinator.context.world.clusters.get('home')
    expect(cluster?.spec.servers.names).toEqual(['node-9'])
    expect(Object.values(cluster?.settled.roles ?? {}).toSorted()).toEqual(['agent', 'server'])
    const again = await call(world.coordinator, 'POST /api/v1/clusters/home/forecast', {
      token: world.admin,
      body: {
        spec: spec.replace(
          /servers: .*/,
          `servers: { names: [node-9] }\n${datastore === 'etcd' ? 'datastore: etcd' : ''}`,
        ),
      },
    })
    expect(again.json['quiet']).toBe(true)
  })

  it.each([
    ['node-2', 'host.in-cluster'],
    ['nobody', 'resource.unknown'],
  ])('refuses to restore onto %s with %s', async (onto, code) => {
    await world.approve(await world.forecast(spec))
    await world.until('done')
    copy()
    await lose()
    expect((await restore({ onto })).text).toContain(code)
    expect((await restore({ onto: 'node-9', snapshot: 'snapshot-2' })).text).toContain(
      'no copy of a snapshot',
    )
  })
})
