import { type AddonSpec, formatMessage, type ReportedFacts } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { desiredManifests } from '../../core/planner/addons/index.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RunRow } from '../../store/runs.ts'
import { emptyFleetState, type FleetState } from '../../fleet/state/fleet-state.ts'
import { addonsView } from './addons.ts'
import { findAddonProblems } from '../findings/addons.ts'

type Files = ReportedFacts['manifests']

const ADDONS: AddonSpec[] = [
  { name: 'metallb', pool: ['10.0.0.100-10.0.0.150'] },
  { name: 'apps', manifest: '{ apiVersion: v1, kind: Pod, metadata: { name: web } }' },
]
const cluster = {
  name: 'home',
  spec: buildSpec({ addons: ADDONS }),
  resolved: { roles: { one: 'server', two: 'server', three: 'agent' }, node: {} },
} as unknown as ClusterRow

const all = (change: Partial<Files[string]> = {}): Files =>
  Object.fromEntries(
    desiredManifests(cluster).map(({ name, sha256 }) => [
      name,
      { sha256, changed: false, applied: true, ready: true, said: null, ...change },
    ]),
  )

const stateWith = (...reports: readonly Files[]): ReturnType<typeof emptyFleetState> => {
  const state = emptyFleetState()
  for (const [at, id] of ['one', 'two'].entries())
    state.hosts.set(
      id as HostRow['id'],
      { id, name: id, facts: { value: { facts: { manifests: reports[at] ?? {} } } } } as unknown as HostRow,
    )
  return state
}
const findingTexts = (state: FleetState): readonly string[] =>
  findAddonProblems(state, cluster, addonsView(state, cluster)).map((one) => formatMessage(one.said))

it('an add-on is ready when at least one server reports each of its files as ready', () => {
  const late = all({ ready: false, said: 'metallb-system/speaker-x: ImagePullBackOff' })
  expect(addonsView(stateWith(late, all()), cluster)).toEqual([
    { name: 'metallb', version: '0.16.1', applied: true, ready: true, said: null, changedOn: [] },
    { name: 'apps', version: null, applied: true, ready: true, said: null, changedOn: [] },
  ])
  expect(findingTexts(stateWith(late, all()))).toEqual([])
  expect(findingTexts(stateWith(late))).toContain(
    "add-on metallb of cluster home isn't ready: metallb-system/speaker-x: ImagePullBackOff",
  )
  expect(findingTexts(stateWith())).toEqual([
    "add-on metallb of cluster home isn't ready",
    "add-on apps of cluster home isn't ready",
  ])
})

it('an add-on changed by hand is reported with its servers, except while a plan is being executed', () => {
  const state = stateWith(all(), {
    ...all(),
    apps: { ...all()['apps'], sha256: 'c'.repeat(64), changed: true } as Files[string],
  })
  expect(addonsView(state, cluster)[1]).toMatchObject({ ready: true, changedOn: ['two'] })
  expect(findingTexts(state)).toEqual(['someone has changed the manifests of add-on apps on two'])
  state.runs.set('home', { endedAt: null, state: { kind: 'running' } } as RunRow)
  expect(findingTexts(state)).toEqual([])
})
