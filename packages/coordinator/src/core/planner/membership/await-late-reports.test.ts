import type { HostFacts, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { decideRound } from '../../reconciler/decide-round.ts'
import { startRun } from '../../run/run.ts'

const NOW = 1_000_000

const clusterOf = (servers: readonly string[], leaving: readonly string[] = []): PlannerInput => {
  const hosts = [...servers, 'w1'].map((name, index) =>
    buildHost({ name, now: NOW, ip: `10.0.0.${String(11 + index)}` }),
  )
  const spec = buildSpec({ datastore: 'etcd', servers: { names: [...servers] }, agents: { names: ['w1'] } })
  const input = convergedPlannerInput(buildPlannerInput({ now: NOW, hosts, spec }).input)
  return { ...input, isPaced: true, resolved: { ...input.resolved, leaving: leaving.map(hostIdOf) } }
}

const withLateReport = (input: PlannerInput, name: string): PlannerInput => {
  const id = hostIdOf(name)
  const hosts = { ...input.view.hosts, [id]: { ...input.view.hosts[id], seenAt: NOW - 6_000 } }
  return { ...input, view: { ...input.view, hosts } }
}

describe("while a server's report is a few seconds late", () => {
  const three = ['one', 'two', 'three']
  const drained = withFacts(clusterOf(three, ['three']), { [hostIdOf('three')]: { node: 'cordoned' } })

  it.each([
    ['a leaving server', 'three', drained],
    ['a leaving server', 'one', drained],
    ['a leaving agent', 'one', clusterOf(three, ['w1'])],
    ['a leaving agent', 'two', clusterOf(three, ['w1'])],
  ])('the removal of %s waits for %s, and the run needs no attention', (_what, late, input) => {
    const decision = decideRound(withLateReport(input, late), startRun('run', 'plan'), buildPlan(input))
    expect([decision.send, decision.round.findings, decision.run?.state.kind]).toEqual([[], [], 'waiting'])
  })

  it('the only etcd server is not restarted for an upgrade without its snapshot', () => {
    const input = clusterOf(['one'])
    const one = hostIdOf('one')
    const k3s = {
      ...convergedHostFacts(input, one).k3s,
      current: false,
      runs: 'v1.36.1+k3s1',
    } as HostFacts['k3s']
    const upgrading = withFacts(input, { [one]: { k3s } })
    expect(plannedActions(upgrading)).toEqual(['snapshot.take one'])
    const late = withLateReport(upgrading, 'one')
    expect(plannedActions(late)).toEqual([])
    expect(plannedWaits(late)).toContain('stale one')
  })
})
