import type { HostFacts, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { hostNameOf } from '../cluster-state/names.ts'

const SERVERS = ['one', 'two', 'three']

/** Builds a cluster whose members are all full. k3s keeps exiting on the `exiting` ones. */
const fullCluster = (exiting: readonly string[], quotaGb: number): PlannerInput => {
  const spec = buildSpec({ servers: { names: SERVERS } })
  const hosts = SERVERS.map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
  const input = convergedPlannerInput(buildPlannerInput({ hosts, spec }).input)
  const factsOf = (name: string): Partial<HostFacts> => {
    const k3s = input.view.hosts[hostIdOf(name)]?.own.k3s ?? null
    const state: Partial<HostFacts> = exiting.includes(name)
      ? { etcd: 'none', k3s: k3s && { ...k3s, state: 'starting' } }
      : { etcd: 'full' }
    return { ...state, etcdFull: { sizeMb: 2050, quotaMb: 2048 } }
  }
  const facts = Object.fromEntries(SERVERS.map((name) => [hostIdOf(name), factsOf(name)]))
  return withFacts({ ...input, spec: { ...spec, etcd: { quotaGb } } }, facts)
}

it.each([[[]], [['two']], [SERVERS]])(
  'a larger quota restarts each full server in turn without waiting for k3s, which keeps exiting on %j',
  (exiting) => {
    const input = fullCluster(exiting, 4)
    const { phases, findings } = buildPlan(input)
    const steps = phases.map(({ lines }) =>
      lines.map(
        ({ action: { kind, host, params } }) =>
          `${kind} ${hostNameOf(input, host)}${'noWait' in params ? ' noWait' : ''}`,
      ),
    )
    expect(steps).toEqual(SERVERS.flatMap((name) => [[`k3s.config ${name}`], [`k3s.start ${name} noWait`]]))
    expect(findings.filter(({ level }) => level === 'fatal')).toEqual([])
  },
)

it('a full etcd restarts nothing while its quota stays the same', () => {
  expect(plannedActions(fullCluster([], 2))).toEqual([])
})
