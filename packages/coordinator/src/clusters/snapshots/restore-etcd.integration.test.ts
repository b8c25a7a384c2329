import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import {
  advanceSecondsUntil,
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  runStateOf,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  connectHost,
  disconnectHost,
  rememberEtcdMembers,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'

const fixture = useSite(enrolThreeServersAndWorker)
const { approve, forecast: plan, until } = fixture
const restoration = (body: unknown): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'POST /api/v1/clusters/home/restoration', { token: fixture.admin, body })
const hostNamed = (name: string): ScriptedHost =>
  fixture.site.hosts.find((host) => host.name === name) ?? fixture.site.hosts[0]
const SNAPSHOT = { first: { cluster: 'home', incarnation: 1 } }
const seen = { at: 0 }
/** Lists the steps since the cluster came up, in order, without snapshot and schedule steps. */
const stepsSinceSetup = (): string[] =>
  fixture.site.hosts
    .flatMap((host) => host.ledger.map((order) => ({ order, name: host.name })))
    .filter(
      ({ order }) =>
        order.createdAt > seen.at && !order.kind.startsWith('snapshot') && !order.kind.startsWith('schedule'),
    )
    .toSorted((a, b) => a.order.createdAt - b.order.createdAt)
    .map(({ order, name }) => `${name} ${order.kind}`)
const incarnations = (): unknown[] => fixture.site.hosts.map(({ facts }) => facts.claim?.incarnation)
const codes = ({ json }: TestResponse): string[] =>
  (json['findings'] as { said: { code: string } }[]).map(({ said: message }) => message.code)

const disconnect = async (...names: string[]): Promise<void> => {
  for (const name of names) await disconnectHost(fixture.coordinator, hostNamed(name))
  for (let second = 0; second < 60; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
}

beforeEach(async () => {
  await approve(await plan(LARGE_SPEC))
  await until('done')
  rememberEtcdMembers(['node-1', 'node-3', 'node-4'].map(hostNamed))
  for (const name of ['node-1', 'node-3'])
    hostNamed(name).facts = { ...hostNamed(name).facts, snapshots: SNAPSHOT }
  await advanceOneSecond(fixture.coordinator, fixture.site)
  seen.at = fixture.coordinator.clock.now()
})

describe('restoring a snapshot on three etcd servers', () => {
  it('restores on the first server, then rejoins the others one at a time', async () => {
    expect((await approve(await restoration({ snapshot: 'first' }))).status).toBe(201)
    await until('done')
    expect(stepsSinceSetup().filter((line) => !line.endsWith('k3s.config'))).toEqual([
      'node-1 k3s.restore',
      'node-2 k3s.stop-pods',
      'node-3 k3s.set-aside',
      'node-4 k3s.set-aside',
      'node-1 k3s.start',
      'node-2 k3s.start',
      'node-1 etcd.promote',
      'node-3 k3s.start',
      'node-1 etcd.promote',
      'node-4 k3s.start',
    ])
    expect(incarnations()).toEqual([2, 2, 2, 2])
    expect((await plan(LARGE_SPEC)).json['quiet']).toBe(true)
  })

  it('a server that is offline during a restore rejoins when it returns, without a new approval', async () => {
    await disconnect('node-4')
    const planned = await restoration({ snapshot: 'first' })
    expect(codes(planned)).toContain('finding.restore-late')
    await approve(planned)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () =>
        hostNamed('node-3').facts.etcd === 'voter' && hostNamed('node-3').facts.claim?.incarnation === 2,
    })
    await until('waiting')
    await connectHost(fixture.coordinator, hostNamed('node-4'), fixture.site.nodes)
    await until('done')
    expect(stepsSinceSetup().filter((line) => line.startsWith('node-4'))).toEqual([
      'node-4 k3s.set-aside',
      'node-4 k3s.start',
    ])
    expect(incarnations()).toEqual([2, 2, 2, 2])
  })

  it('restores on another server that has the snapshot when the first is offline', async () => {
    await disconnect('node-1')
    const planned = await restoration({ snapshot: null })
    expect(codes(planned)).toEqual(expect.arrayContaining(['finding.restore-seed', 'finding.restore-late']))
    await approve(planned)
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () =>
        hostNamed('node-4').facts.etcd === 'voter' && hostNamed('node-4').facts.claim?.incarnation === 2,
    })
    await connectHost(fixture.coordinator, hostNamed('node-1'), fixture.site.nodes)
    await until('done')
    expect(fixture.site.hosts.map(({ facts }) => facts.claim)).toEqual(
      fixture.site.hosts.map(() => ({ cluster: 'home', incarnation: 2, seed: hostNamed('node-3').id })),
    )
    expect(
      stepsSinceSetup().filter((line) => line.startsWith('node-1') && !line.endsWith('k3s.config')),
    ).toEqual(['node-1 k3s.set-aside', 'node-1 k3s.start'])
    expect((await plan(LARGE_SPEC)).json).toMatchObject({ quiet: true, phases: [] })
  })

  it('restores on the last server once the operator confirms that the other two are off', async () => {
    await disconnect('node-3', 'node-4')
    expect(codes(await restoration({ snapshot: 'first' }))).toContain('finding.restore-absent')
    const planned = await restoration({ snapshot: 'first', without: ['node-3', 'node-4'] })
    expect(codes(planned)).toContain('finding.restore-without')
    await approve(planned)
    await until('done')
    expect(stepsSinceSetup().filter((line) => !line.endsWith('k3s.config'))).toEqual([
      'node-1 k3s.restore',
      'node-2 k3s.stop-pods',
      'node-1 k3s.start',
      'node-2 k3s.start',
    ])
    expect(incarnations()).toEqual([2, 2, 1, 1])
  })

  it('restoring a damaged snapshot leaves the servers intact, and applying the spec recovers the cluster', async () => {
    hostNamed('node-1').script = (order) =>
      order.kind === 'k3s.restore' ? { code: 'snapshot.damaged', message: 'a bit is flipped' } : null
    await approve(await restoration({ snapshot: 'first' }))
    await advanceSecondsUntil(fixture.coordinator, fixture.site, {
      until: () => ['asking', 'failed'].includes(runStateOf(fixture.coordinator)),
    })
    await approve(await plan(LARGE_SPEC))
    await until('done')
    expect(
      stepsSinceSetup().every((line) => line.endsWith('k3s.config') || line === 'node-1 k3s.restore'),
    ).toBe(true)
    expect(incarnations()).toEqual([2, 2, 2, 2])
  })

  it.each<[string, object, number, string]>([
    ['without one that is connected', { snapshot: 'first', without: ['node-3'] }, 409, 'resource.conflict'],
    [
      'without one that is no server of it',
      { snapshot: 'first', without: ['node-2'] },
      404,
      'resource.unknown',
    ],
    ['to a snapshot that nobody has', { snapshot: 'second' }, 404, 'snapshot.unknown'],
  ])('refuses to restore %s', async (...[, body, status, code]) => {
    expect(await restoration(body)).toMatchObject({ status, json: { code } })
  })
})
