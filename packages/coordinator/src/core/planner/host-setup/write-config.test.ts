import type { HostId, PlannerInput } from '@drover/protocol'
import { formatMessage } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { unstartedServerFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { planRound } from '../plan-round.ts'

const SERVERS = ['one', 'two', 'three']
const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const FOUR = hostIdOf('four')
const hosts = [...SERVERS, 'four'].map((name, index) =>
  buildHost({ name, ip: `10.0.0.${String(11 + index)}` }),
)
const resolved = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: SERVERS }, agents: { names: ['four'] } }) })
    .input,
)
const unpinned = (...ids: readonly HostId[]): PlannerInput =>
  withFacts(resolved, Object.fromEntries(ids.map((id) => [id, { pinned: false }])))
const disputed = (input: PlannerInput): PlannerInput => ({
  ...input,
  view: { ...input.view, facts: { ...input.view.facts, otherCa: { value: TWO, seenAt: input.now } } },
})

describe("a cluster whose tokens aren't pinned to its CA", () => {
  it('join tokens that lack the CA hash are rewritten on every host, without restarting k3s', () => {
    const before = unpinned(ONE, TWO, THREE, FOUR)
    expect(plannedActions(before)).toEqual(
      ['one', 'two', 'three', 'four'].map((name) => `k3s.config ${name}`),
    )
    expect(planRound(before).actions.map(({ class: stepClass }) => stepClass)).toEqual(
      Array.from({ length: 4 }, () => 'prepare'),
    )
    expect(planRound(before).actions.map(({ why }) => formatMessage(why))[3]).toBe(
      'from its next start on, k3s on four sends its token only to a server with the CA of cluster home; nothing restarts',
    )
    const { phases, findings } = buildPlan(before, { runnersUp: [], findings: [] })
    expect(findings.filter(({ level }) => level === 'fatal')).toEqual([])
    expect(phases.flatMap(({ lines }) => lines.map(({ action }) => action.kind))).toEqual(
      Array.from({ length: 4 }, () => 'k3s.config'),
    )
  })

  it("a lone server's token isn't pinned to the CA, because it joins no other server", () => {
    const alone = convergedPlannerInput(
      buildPlannerInput({ hosts: hosts.slice(0, 1), spec: buildSpec({ servers: { names: ['one'] } }) }).input,
    )
    expect(plannedActions(withFacts(alone, { [ONE]: { pinned: false } }))).toEqual([])
  })

  it("the token of a host that hasn't joined isn't rewritten, because joining pins it to the CA", () => {
    const joins = withFacts(resolved, {
      [THREE]: { ...unstartedServerFacts(resolved, THREE), pinned: false },
    })
    expect(plannedActions(joins)).toEqual(['k3s.start three', 'etcd.promote one for three'])
  })
})

describe('when two servers report different CAs', () => {
  it('no server or agent joins while two servers report different CAs', () => {
    const server = withFacts(resolved, { [THREE]: unstartedServerFacts(resolved, THREE) })
    expect([plannedActions(disputed(server)), plannedWaits(disputed(server))]).toEqual([[], ['ca two']])
    const k3s = { role: 'agent', state: 'stopped', wasActive: false, current: false, incarnation: 1 } as const
    const agent = withFacts(resolved, { [FOUR]: { k3s, node: 'absent' } })
    expect(plannedActions(agent)).toEqual(['k3s.start four'])
    expect([plannedActions(disputed(agent)), plannedWaits(disputed(agent))]).toEqual([[], ['ca two']])
  })

  it('joins no host before the first server has reported its CA', () => {
    const server = withFacts(resolved, { [THREE]: unstartedServerFacts(resolved, THREE) })
    const facts = { ...server.view.facts, awaitedCa: { value: ONE, seenAt: server.now } }
    const awaited = { ...server, view: { ...server.view, facts } }
    expect([plannedActions(awaited), plannedWaits(awaited)]).toEqual([[], ['ca one']])
  })

  it('an already joined host is still restarted while two servers report different CAs', () => {
    const k3s = { role: 'agent', state: 'stopped', wasActive: true, current: true, incarnation: 1 } as const
    expect(plannedActions(disputed(withFacts(resolved, { [FOUR]: { k3s } })))).toEqual(['k3s.start four'])
  })
})
