import { type AddonSpec, render, type ToldFacts } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { wantedManifests } from '../core/planner/addons/index.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import type { RunRow } from '../store/runs.ts'
import { emptyWorld, type World } from '../world/world.ts'
import { findLateAddons, showAddons } from './addons.ts'

type Files = ToldFacts['manifests']

const ADDONS: AddonSpec[] = [
  { name: 'metallb', pool: ['10.0.0.100-10.0.0.150'] },
  { name: 'apps', manifest: '{ apiVersion: v1, kind: Pod, metadata: { name: web } }' },
]
const cluster = {
  name: 'home',
  spec: buildSpec({ addons: ADDONS }),
  settled: { roles: { one: 'server', two: 'server', three: 'agent' }, node: {} },
} as unknown as ClusterRow

const all = (change: Partial<Files[string]> = {}): Files =>
  Object.fromEntries(
    wantedManifests(cluster).map(({ name, sha256 }) => [
      name,
      { sha256, changed: false, applied: true, ready: true, said: null, ...change },
    ]),
  )

const worldOf = (...told: readonly Files[]): ReturnType<typeof emptyWorld> => {
  const world = emptyWorld()
  for (const [at, id] of ['one', 'two'].entries())
    world.hosts.set(
      id as HostRow['id'],
      { id, name: id, facts: { value: { facts: { manifests: told[at] ?? {} } } } } as unknown as HostRow,
    )
  return world
}
const said = (world: World): readonly string[] =>
  findLateAddons(world, cluster).map((one) => render(one.said))

it('an add-on is ready when at least one server reports each of its files as ready', () => {
  const late = all({ ready: false, said: 'metallb-system/speaker-x: ImagePullBackOff' })
  expect(showAddons(worldOf(late, all()), cluster)).toEqual([
    { name: 'metallb', version: '0.16.1', applied: true, ready: true, said: null, changedOn: [] },
    { name: 'apps', version: null, applied: true, ready: true, said: null, changedOn: [] },
  ])
  expect(said(worldOf(late, all()))).toEqual([])
  expect(said(worldOf(late))).toContain(
    "add-on metallb of cluster home isn't ready: metallb-system/speaker-x: ImagePullBackOff",
  )
  expect(said(worldOf())).toEqual([
    "add-on metallb of cluster home isn't ready",
    "add-on apps of cluster home isn't ready",
  ])
})

it('names the servers where an add-on was changed by hand, except during a run', () => {
  const world = worldOf(all(), {
    ...all(),
    apps: { ...all()['apps'], sha256: 'c'.repeat(64), changed: true } as Files[string],
  })
  expect(showAddons(world, cluster)[1]).toMatchObject({ ready: true, changedOn: ['two'] })
  expect(said(world)).toEqual(['someone has changed the manifests of add-on apps on two'])
  world.runs.set('home', { endedAt: null } as RunRow)
  expect(said(world)).toEqual([])
})
