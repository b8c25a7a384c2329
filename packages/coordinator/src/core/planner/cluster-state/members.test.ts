import type { HostId, InFlightOrder, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { isSkippableOfflineAgent, membersOf } from './members.ts'

const ONE = hostIdOf('one')
const W1 = hostIdOf('w1')
const W2 = hostIdOf('w2')
const hosts = ['one', 'w1', 'w2'].map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
const spec = buildSpec({ agents: { names: ['w1', 'w2'] } })
const converged = convergedPlannerInput(buildPlannerInput({ hosts, spec }).input)

/** Builds the input `seconds` after the given hosts went offline. */
const after = (seconds: number, ...offline: readonly HostId[]): PlannerInput =>
  withHostsOffline(
    { ...withFacts({ ...converged, now: seconds * 1000 }, { [ONE]: {}, [W1]: {}, [W2]: {} }) },
    ...offline,
  )
const skippable = (input: PlannerInput): readonly string[] =>
  membersOf(input).flatMap((member) => (isSkippableOfflineAgent(input, member) ? [member.name] : []))

it('skips an agent once it has been offline for a minute', () => {
  expect(skippable(after(59, W1))).toEqual([])
  expect(skippable(after(60, W1))).toEqual(['w1'])
})

it('never skips a server, or any host while no server is reachable', () => {
  expect(skippable(after(60, ONE, W1))).toEqual([])
})

it("doesn't skip an agent that never joined, is leaving, or went offline while starting", () => {
  const late = after(60, W1, W2)
  const { k3s } = late.view.hosts[W1]?.own ?? {}
  const fresh = withFacts(late, k3s ? { [W1]: { k3s: { ...k3s, wasActive: false } } } : {})
  expect(skippable(withHostsOffline(fresh, W1, W2))).toEqual(['w2'])
  expect(skippable({ ...late, resolved: { ...late.resolved, leaving: [W1] } })).toEqual(['w2'])
  const order: InFlightOrder = {
    key: `k3s.start@${W1}#{}`,
    kind: 'k3s.start',
    params: {},
    host: W1,
    class: 'prepare',
    change: null,
    endedAt: null,
  }
  expect(skippable({ ...late, open: [order] })).toEqual(['w2'])
})

it('lists the servers in join order, whatever order a stored config has', () => {
  const servers = buildSpec({ servers: { names: ['w2', 'one'] } })
  const roles = { [W1]: 'agent', [ONE]: 'server', [W2]: 'server' } as const
  const input = { ...converged, spec: servers, resolved: { ...converged.resolved, roles } }
  expect(membersOf(input).map(({ name }) => name)).toEqual(['w2', 'one', 'w1'])
})
