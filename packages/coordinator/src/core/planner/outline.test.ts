import { type ClusterSpec, formatMessage, type Request } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { buildPlan } from '../reconciler/build-plan.ts'
import { outlinePlan } from './outline.ts'

const hosts = ['one', 'two', 'three'].map((name, at) => buildHost({ name, ip: `10.0.0.1${String(at)}` }))
const planOf = (spec: ClusterSpec) => {
  const { input, ...chosen } = buildPlannerInput({ hosts, spec })
  return buildPlan(input, chosen)
}
const ONE = buildSpec({ agents: { names: ['two'] } })
const summaryOf = (spec: ClusterSpec, before: ClusterSpec | null, requests: readonly object[] = []): string =>
  outlinePlan({
    plan: planOf(spec),
    found: before && planOf(before),
    requests: requests as Request[],
    nameOf: String,
  })
    .does.map(formatMessage)
    .join('; ')

it.each<[ClusterSpec, ClusterSpec | null, string]>([
  [ONE, null, 'creates home with 1 server and 1 agent'],
  [
    buildSpec({ servers: { names: ['one', 'two', 'three'] } }),
    ONE,
    `promotes ${hostIdOf('two')} to a server; adds 1 server; moves the data to etcd`,
  ],
  [
    { ...ONE, k3s: { ...ONE.k3s, version: 'v1.36.3+k3s1' }, snapshots: false },
    ONE,
    'changes k3s from v1.36.2+k3s1 to v1.36.3+k3s1; changes snapshots',
  ],
  [ONE, ONE, 'makes the hosts match the spec'],
])("a plan's summary says how the spec change affects the cluster (case %#)", (spec, before, expected) =>
  expect(summaryOf(spec, before)).toBe(expected),
)

it.each([
  ['delete-cluster', { without: [] }, 'deletes home with all its data'],
  ['delete-cluster', { release: true }, 'releases home from Drover and leaves its k3s running'],
  ['restore', { snapshot: 's' }, 'restores home from snapshot s'],
  ['delete-snapshot', { snapshot: 's' }, 'deletes snapshot s'],
  ['rotate', { what: 'ca' }, 'replaces the certificate authority'],
])("a plan's summary describes a %s request with params %j", (kind, params, expected) =>
  expect(summaryOf(ONE, ONE, [{ kind, params }])).toBe(expected),
)

it('an operator may approve a rotation, but not a restore or a request that is no longer stored', () => {
  const plan = { ...planOf(ONE), requests: ['q-1'] }
  const rightFor = (...requests: readonly object[]): string =>
    outlinePlan({ plan, found: plan, requests: requests as Request[], nameOf: String }).right
  expect([
    rightFor({ kind: 'rotate', params: { what: 'certificates' } }),
    rightFor({ kind: 'restore', params: { snapshot: 'a' } }),
    rightFor(),
  ]).toEqual(['operate', 'admin', 'admin'])
})
