import { type Action, type HostId, NameSchema, type PlannerInput, formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { makeAction } from '../actions/action.ts'
import { checkInvariants } from './check-invariants.ts'

const NAMES = ['one', 'two', 'three']
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const converged = convergedPlannerInput(
  buildPlannerInput({
    hosts: NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names: NAMES } }),
  }).input,
)
const leaving = (input: PlannerInput, ...ids: readonly HostId[]): PlannerInput => ({
  ...input,
  resolved: { ...input.resolved, leaving: ids },
})
const why = { code: 'wait.node.ends', args: {} } as const
const params = {
  cluster: converged.spec.cluster,
  incarnation: 1,
  member: THREE,
  node: NameSchema.parse('three'),
}
const asChange = (action: Action): Action => ({ ...action, change: THREE })
const uninstall = makeAction(
  ['k3s.uninstall', THREE],
  { role: 'server', cluster: converged.spec.cluster },
  why,
)
const deleteNode = asChange(makeAction(['node.delete', ONE], { ...params, role: 'server' }, why))
const remove = (only: 'learner' | 'any'): Action =>
  asChange(makeAction(['etcd.remove', ONE], { ...params, ip: '10.0.0.13', only }, why))
const violationsOf = (input: PlannerInput, ...actions: readonly Action[]): readonly string[] =>
  checkInvariants(input, actions).map(({ level, said: message }) => `${level} ${formatMessage(message)}`)
const NOT_REQUESTED = ['fatal three would be removed from the cluster, but nobody asked for that']

describe('removal invariants', () => {
  it.each([
    ['uninstall', uninstall],
    ['node.delete', deleteNode],
    ['etcd.remove', remove('any')],
    ['etcd.remove of a learner', remove('learner')],
  ])("rejects %s for a member that isn't leaving", (_what, action) => {
    expect(violationsOf(converged, action)).toEqual(NOT_REQUESTED)
  })

  it('accepts removal steps for a leaving member while the others vote', () => {
    for (const action of [uninstall, deleteNode, remove('any')])
      expect(violationsOf(leaving(converged, THREE), action)).toEqual([])
  })

  it('accepts removing a member that etcd lists as a learner', () =>
    expect(
      violationsOf(withFacts(converged, { [THREE]: { listed: 'learner', etcd: 'none' } }), remove('learner')),
    ).toEqual([]))

  it('rejects a removal that leaves too few voters', () => {
    const lost = leaving(withFacts(converged, { [TWO]: { etcd: 'none' } }), THREE)
    const message = [
      'fatal removing the etcd member of three would leave 1 of 2 members that can vote, and it takes 2',
    ]
    expect([violationsOf(lost, deleteNode), violationsOf(lost, remove('any'))]).toEqual([message, message])
  })

  it('rejects uninstalling one of two voters until its etcd member is removed', () => {
    const two = leaving(withFacts(converged, { [TWO]: { k3s: null, etcd: 'none', listed: 'none' } }), THREE)
    expect(violationsOf(two, uninstall)).toEqual([
      'fatal stopping three would leave 1 of 2 etcd voters, and it takes 2',
    ])
    expect(violationsOf(withFacts(two, { [THREE]: { listed: 'none' } }), uninstall)).toEqual([])
  })
})
