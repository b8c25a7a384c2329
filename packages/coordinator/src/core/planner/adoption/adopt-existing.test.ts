import type { InFlightOrder, PlannerInput } from '@drover/protocol'
import { unmanagedK3sAgent, unmanagedK3sServer } from '@drover/test/kit/builders/existing-k3s.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')

/** Builds an input in which the server's facts already show it as adopted, with the given open order. */
const input = (order: Partial<InFlightOrder> | null): PlannerInput => {
  const spec = buildSpec({ servers: { names: ['one'] }, agents: { names: ['two'] } })
  const hosts = [
    buildHost({
      name: 'one',
      facts: { claim: { cluster: spec.cluster, incarnation: 1, seed: ONE } },
      measured: { existing: unmanagedK3sServer },
    }),
    buildHost({ name: 'two', ip: '10.0.0.12', measured: { existing: unmanagedK3sAgent } }),
  ]
  const built = buildPlannerInput({ hosts, spec }).input
  const open = {
    key: `k3s.adopt@${ONE}#{}`,
    kind: 'k3s.adopt',
    params: {},
    host: ONE,
    class: 'prepare',
    change: null,
    endedAt: null,
    ...order,
  } as InFlightOrder
  return {
    ...built,
    resolved: { ...built.resolved, adopts: [ONE, TWO] },
    open: order === null ? [] : [open],
  }
}

it("adopts an agent only after the first server's tokens are stored", () => {
  const before = planRound(input({}))
  expect(before.actions).toEqual([])
  expect(before.waits.map(({ key }) => key)).toEqual([`order@k3s.adopt@${ONE}#{}`])
  const after = planRound(input(null))
  expect(after.actions.map(({ kind, host }) => [kind, host])).toEqual([['k3s.adopt', TWO]])
})
