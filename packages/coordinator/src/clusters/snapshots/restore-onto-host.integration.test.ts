import type { Snapshot } from '@drover/protocol'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import {
  enrolThreeServersAndWorker,
  enrolServerAndWorker,
  LARGE_SPEC,
  type ScriptedFleet,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it, vi } from 'vitest'
import { applyChanges } from '../../fleet/state/apply-changes.ts'

/** Adds one spare host, which belongs to no cluster, to a site. */
const withSpare =
  (enrol: (coordinator: TestCoordinator) => Promise<ScriptedFleet>) =>
  async (coordinator: TestCoordinator): Promise<ScriptedFleet> => {
    const { hosts, nodes } = await enrol(coordinator)
    const spare = makeScriptedHost({ name: 'node-9', ip: '10.0.0.19', labels: { role: 'spare' } })
    await enrolHost(coordinator, spare)
    return { hosts: [...hosts, spare], nodes }
  }

describe.each([
  ['the only server', { enrol: enrolServerAndWorker, spec: SMALL_SPEC, datastore: 'sqlite' }],
  ['all three servers', { enrol: enrolThreeServersAndWorker, spec: LARGE_SPEC, datastore: 'etcd' }],
] as const)('after losing %s of a cluster', (_which, { enrol, spec, datastore }) => {
  const fixture = useSite(withSpare(enrol))
  const restore = (body: object): Promise<TestResponse> =>
    callApi(fixture.coordinator, 'POST /api/v1/clusters/home/restoration', {
      token: fixture.admin,
      body: { snapshot: null, ...body },
    })
  const stepsOn = (name: string): readonly string[] =>
    fixture.site.hosts.find((host) => host.name === name)?.ledger.map(({ kind }) => kind) ?? []

  const addBackup = (): void => {
    const { context } = fixture.coordinator
    const taken = { name: 'snapshot-1', cluster: 'home', incarnation: 1, at: context.now() + 1, objects: 7 }
    const file = {
      datastore,
      bytes: 4096,
      sha256: 'a'.repeat(64),
      grade: 'consistent',
      token: '0123456789ab',
    }
    const snapshot = { ...taken, ...file, version: 'v1.36.2+k3s1' } as Snapshot
    applyChanges(context.state, { backups: [{ snapshot, since: context.now(), from: null, word: 'asked' }] })
  }
  const loseServers = async (): Promise<void> => {
    for (const host of fixture.site.hosts)
      if (host.labels['role'] === 'server') await disconnectHost(fixture.coordinator, host)
    for (let second = 0; second < 60; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
  }

  it('planning a restore fetches checksums without the lock, and fails if the backup is deleted meanwhile', async () => {
    await fixture.approve(await fixture.forecast(spec))
    await fixture.until('done')
    addBackup()
    await loseServers()
    const { context } = fixture.coordinator
    const clusters = [...context.state.clusters.values()].map((cluster) => ({
      ...cluster,
      spec: { ...cluster.spec, k3s: { version: cluster.spec.k3s.version, origin: 'release' as const } },
    }))
    applyChanges(context.state, { clusters })
    const sums = Promise.withResolvers<Awaited<ReturnType<typeof context.releases.read>>>()
    const read = vi.spyOn(context.releases, 'read').mockReturnValue(sums.promise)
    const planned = restore({ onto: 'node-9' })
    await vi.waitUntil(() => read.mock.calls.length > 0, { timeout: 30_000 })
    const deletedCopies = [{ cluster: 'home', name: 'snapshot-1' }]
    const dropped = context.withLock(async () => applyChanges(context.state, { deletedCopies }))
    sums.resolve({ url: '', text: '', failure: null })
    await dropped
    expect((await planned).json).toMatchObject({ code: 'snapshot.unknown' })
  })

  it('restores a backup onto another host and reconnects the agent nodes', async () => {
    await fixture.approve(await fixture.forecast(spec))
    await fixture.until('done')
    addBackup()
    expect(await restore({ onto: 'node-9' })).toMatchObject({ status: 409 })
    await loseServers()
    const planned = await restore({ onto: 'node-9' })
    expect(planned).toMatchObject({ status: 201 })
    expect(planned.text).toContain('finding.restore-onto')
    expect(await fixture.approve(planned)).toMatchObject({ status: 201 })
    await fixture.until('done')
    expect(
      stepsOn('node-9').filter((kind) => !kind.startsWith('schedule') && kind !== 'node.delete'),
    ).toEqual([
      'binary.install',
      'k3s.config',
      'snapshot.fetch',
      'k3s.restore',
      'manifests.set',
      'k3s.start',
      'snapshot.take',
      'snapshot.copy',
    ])
    expect(Object.keys(fixture.site.nodes).toSorted()).toEqual(['node-2', 'node-9'])
    expect(stepsOn('node-2').slice(-2)).toEqual(['k3s.config', 'k3s.start'])
    const cluster = fixture.coordinator.context.state.clusters.get('home')
    expect(cluster?.spec.servers.names).toEqual(['node-9'])
    expect(Object.values(cluster?.resolved.roles ?? {}).toSorted()).toEqual(['agent', 'server'])
    const again = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', {
      token: fixture.admin,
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
    ['node-1', 'host.offline'],
    ['node-2', 'snapshot.token'],
    ['nobody', 'resource.unknown'],
  ])('a restore onto host %s is refused with the error %s', async (onto, code) => {
    await fixture.approve(await fixture.forecast(spec))
    await fixture.until('done')
    addBackup()
    await loseServers()
    expect((await restore({ onto })).text).toContain(code)
    expect((await restore({ onto: 'node-9', snapshot: 'snapshot-2' })).text).toContain(
      'no backup of a snapshot',
    )
  })
})
