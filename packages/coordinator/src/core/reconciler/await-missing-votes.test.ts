import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { startRun } from '../run/run.ts'
import { buildPlan } from './build-plan.ts'
import { decideRound } from './decide-round.ts'

const NAMES = ['one', 'two', 'three']
const built = buildPlannerInput({
  hosts: NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
  spec: buildSpec({ servers: { names: NAMES } }),
})
const converged = convergedPlannerInput(built.input)

const withOutdated = (...names: readonly string[]) =>
  withFacts(
    converged,
    Object.fromEntries(
      names.map(hostIdOf).map((id) => [id, { k3s: { ...converged.view.hosts[id].own.k3s, current: false } }]),
    ),
  )

describe('etcd has no leader before the last restart of a run', () => {
  const plan = buildPlan(withOutdated(...NAMES), built)
  const last = plan.phases.at(-1).lines.at(-1).action.host
  const healthy = withOutdated(converged.view.hosts[last].name)
  const electing = withFacts(healthy, {
    [hostIdOf('one')]: { etcd: 'unhealthy' },
    [last]: { etcd: 'unhealthy' },
  })
  const first = decideRound(electing, startRun('run-1', 'fc'), plan)

  it('the run sends nothing, and goes on when the servers vote again', () => {
    expect([first.send, first.run.state]).toEqual([[], { kind: 'waiting' }])
    const { send } = decideRound({ ...healthy, waiting: first.waiting }, first.run, plan)
    expect(send).toMatchObject([{ kind: 'k3s.start', host: last }])
  })

  it('the run needs attention after two minutes', () => {
    const waiting = Object.fromEntries(Object.keys(first.waiting).map((key) => [key, -120_001]))
    expect(decideRound({ ...electing, waiting }, first.run, plan)).toMatchObject({
      send: [],
      run: { state: { kind: 'asking', said: { code: 'run.asks.tolerance' } } },
    })
  })
})
