import { type Action, type HostId, NameSchema, type PlanInput, render } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { settledInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { makeAction } from '../actions/action.ts'
import { checkPlan } from './check-plan.ts'

const NAMES = ['one', 'two', 'three']
const [ONE, TWO, THREE] = [hostIdOf('one'), hostIdOf('two'), hostIdOf('three')]
const whole = settledInput(
  buildInput({
    hosts: NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names: NAMES } }),
  }).input,
)
const leaving = (input: PlanInput, ...ids: readonly HostId[]): PlanInput => ({
  ...input,
  settled: { ...input.settled, leaving: ids },
})
const why = { code: 'wait.node.ends', args: {} } as const
const about = { cluster: whole.spec.cluster, incarnation: 1, member: THREE, node: NameSchema.parse('three') }
const of = (action: Action): Action => ({ ...action, change: THREE })
const uninstall = makeAction(['k3s.uninstall', THREE], { role: 'server', cluster: whole.spec.cluster }, why)
const erase = of(makeAction(['node.delete', ONE], { ...about, role: 'server' }, why))
const remove = (only: 'learner' | 'any'): Action =>
  of(makeAction(['etcd.remove', ONE], { ...about, ip: '10.0.0.13', only }, why))
const found = (input: PlanInput, ...actions: readonly Action[]): readonly string[] =>
  checkPlan(input, actions).map(({ level, said }) => `${level} ${render(said)}`)
const UNASKED = ['fatal three would be removed from the cluster, but nobody asked for that']

describe('removal invariants', () => {
  it.each([
    ['uninstall', uninstall],
    ['node.delete', erase],
    ['etcd.remove', remove('any')],
    ['etcd.remove of a learner', remove('learner')],
  ])("rejects %s for a member that isn't leaving", (_what, action) => {
    expect(found(whole, action)).toEqual(UNASKED)
  })

  it('accepts removal steps for a leaving member while the others vote', () => {
    for (const action of [uninstall, erase, remove('any')])
      expect(found(leaving(whole, THREE), action)).toEqual([])
  })

  it('accepts removing a member that etcd lists as a learner', () =>
    expect(
      found(withFacts(whole, { [THREE]: { listed: 'learner', etcd: 'none' } }), remove('learner')),
    ).toEqual([]))

  it('rejects a removal that leaves too few voters', () => {
    const lost = leaving(withFacts(whole, { [TWO]: { etcd: 'none' } }), THREE)
    const said = [
      'fatal removing the etcd member of three would leave 1 of 2 members that can vote, and it takes 2',
    ]
    expect([found(lost, erase), found(lost, remove('any'))]).toEqual([said, said])
  })

  it('rejects uninstalling one of two voters until its etcd member is removed', () => {
    const two = leaving(withFacts(whole, { [TWO]: { k3s: null, etcd: 'none', listed: 'none' } }), THREE)
    expect(found(two, uninstall)).toEqual([
      'fatal stopping three would leave 1 of 2 etcd voters, and it takes 2',
    ])
    expect(found(withFacts(two, { [THREE]: { listed: 'none' } }), uninstall)).toEqual([])
  })
})
