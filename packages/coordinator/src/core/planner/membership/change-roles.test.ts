import type { ClusterSpec, HostView, PlannerInput, ResolvedConfig } from '@drover/protocol'
import { formatMessage } from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withAgentCapability, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { outlinePlan } from '../../effects/outline.ts'
import { advanceRoleChanges } from './advance-role-changes.ts'

const specOf = (count: number): ClusterSpec =>
  buildSpec({ servers: { count }, agents: { names: ['w1', 'w2'] } })
const hostOf = (name: string, index: number, patch: Partial<TestHostSpec> = {}): HostView =>
  buildHost({ name, ip: `10.0.0.${String(11 + index)}`, ...patch })

/** One server on SQLite with two agents. `patch` applies to the second agent. */
const smallCluster = (patch: Partial<TestHostSpec> = {}): PlannerInput =>
  convergedPlannerInput(
    buildPlannerInput({ hosts: [hostOf('one', 0), hostOf('w1', 1), hostOf('w2', 2, patch)], spec: specOf(1) })
      .input,
  )

const resolve = (before: PlannerInput, spec: ClusterSpec, free: readonly HostView[] = []) =>
  buildPlannerInput({
    hosts: [...Object.values(before.view.hosts), ...free],
    spec,
    previous: before.resolved,
  })

const changedHosts = (input: PlannerInput): readonly string[] =>
  Object.keys(input.resolved.roleChanges ?? {}).map((id) => hostNameOf(input, id as ResolvedConfig['seed']))

const findingsOf = (before: PlannerInput, spec = specOf(3)): readonly string[] =>
  resolve(before, spec).findings.map(({ level, said }) => `${level} ${said.code}`)

describe('raising servers.count', () => {
  it('promotes only as many agents as the free hosts leave missing', () => {
    const free = [hostOf('x', 3), hostOf('y', 4)]
    const promoted = [0, 1, 2].map((count) =>
      changedHosts(resolve(smallCluster(), specOf(3), free.slice(0, count)).input),
    )
    expect(promoted).toEqual([['w1', 'w2'], ['w1'], []])
  })

  it('says in the outline which hosts it promotes', () => {
    const found = smallCluster()
    const { input } = resolve(found, specOf(3), [hostOf('x', 3)])
    const nameOf = (id: string): string => hostNameOf(input, id as ResolvedConfig['seed'])
    expect(
      outlinePlan({ plan: buildPlan(input), found, requests: [], nameOf }).does.map(formatMessage),
    ).toEqual([
      'promotes w1 to a server',
      'moves the data to etcd',
      'restarts k3s on one',
      'adds 1 server (x)',
      'updates the snapshot schedule on one',
    ])
  })

  it('an automatic repair promotes no agent', () => {
    const before = smallCluster()
    const lost = { [hostIdOf('one')]: { role: 'server', at: 0, unasked: true } } as const
    expect(
      changedHosts(resolve({ ...before, resolved: { ...before.resolved, lost } }, specOf(1)).input),
    ).toEqual([])
  })
})

describe('before a promotion is approved', () => {
  it('a join token that only allows agents is an error', () => {
    const before = smallCluster({ mayBe: 'agent' })
    expect(findingsOf(before)).toContain('fatal finding.no-server')
    expect(findingsOf(before, buildSpec({ servers: { names: ['one', 'w1', 'w2'] } }))).toContain(
      'fatal finding.role-limit',
    )
  })

  it('a used port that only servers need is an error', () => {
    const { findings } = resolve(smallCluster({ measured: { usedPorts: ['tcp/2379 (etcd)'] } }), specOf(3))
    expect(findings.filter(({ level }) => level === 'fatal').map(({ said }) => said.args['port'])).toEqual([
      'tcp/2379 (etcd)',
    ])
  })

  it('the plan says that volumes stay, also with an old Drover agent', () => {
    const before = smallCluster({ measured: { traits: { volumes: { count: 1, names: ['default/db'] } } } })
    const aboutData = (input: PlannerInput) => findingsOf(input).filter((line) => /volumes/.test(line))
    expect(aboutData(before)).toEqual(['asks finding.role-change.volumes'])
    expect(aboutData(withAgentCapability(before, hostIdOf('w2'), 3))).toEqual([
      'asks finding.role-change.volumes',
    ])
  })
})

it('a host that already has its new role is not removed again after a database restore', () => {
  const { input } = resolve(smallCluster(), specOf(3))
  const k3s = { role: 'server', state: 'active', wasActive: true, current: true, incarnation: 1 } as const
  const resolved = advanceRoleChanges(withFacts(input, { [hostIdOf('w1')]: { k3s } }))
  expect([resolved.roles[hostIdOf('w1')], resolved.leaving]).toEqual(['server', [hostIdOf('w2')]])
})

it('deleting a Node also deletes its Longhorn node, unless the host only changes its role', () => {
  const deletions = (spec: ClusterSpec): readonly unknown[] =>
    buildPlan(resolve(smallCluster(), { ...spec, addons: [{ name: 'longhorn' }] }).input)
      .phases.flatMap(({ lines }) => lines)
      .flatMap(({ action }) => (action.kind === 'node.delete' ? [action.params.longhorn] : []))
  expect(deletions(buildSpec({ servers: { count: 1 }, agents: { names: ['w1'] } }))).toEqual([true])
  expect(deletions(specOf(3))).toEqual([undefined, undefined])
})
