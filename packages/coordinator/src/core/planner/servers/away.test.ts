import type { HostId, OpenOrder, PlanInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { settledInput, withFacts, withOffline } from '@drover/test/kit/builders/member.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { isAway } from './away.ts'
import { membersOf } from './members.ts'

const [ONE, W1, W2] = [hostIdOf('one'), hostIdOf('w1'), hostIdOf('w2')]
const hosts = ['one', 'w1', 'w2'].map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
const spec = buildSpec({ agents: { names: ['w1', 'w2'] } })
const whole = settledInput(buildInput({ hosts, spec }).input)

/** Builds the input `seconds` after the given hosts went offline. */
const after = (seconds: number, ...silent: readonly HostId[]): PlanInput =>
  withOffline(
    { ...withFacts({ ...whole, now: seconds * 1000 }, { [ONE]: {}, [W1]: {}, [W2]: {} }) },
    ...silent,
  )
const away = (input: PlanInput): readonly string[] =>
  membersOf(input).flatMap((member) => (isAway(input, member) ? [member.name] : []))

it('skips an agent once it has been offline for a minute', () => {
  expect(away(after(59, W1))).toEqual([])
  expect(away(after(60, W1))).toEqual(['w1'])
})

it('never skips a server, or any host while no server is reachable', () => {
  expect(away(after(60, ONE, W1))).toEqual([])
})

it("doesn't skip an agent that never joined, is leaving, or went offline while starting", () => {
  const late = after(60, W1, W2)
  const { k3s } = late.view.hosts[W1]?.own ?? {}
  const fresh = withFacts(late, k3s ? { [W1]: { k3s: { ...k3s, wasActive: false } } } : {})
  expect(away(withOffline(fresh, W1, W2))).toEqual(['w2'])
  expect(away({ ...late, settled: { ...late.settled, leaving: [W1] } })).toEqual(['w2'])
  const order: OpenOrder = {
    key: `k3s.start@${W1}#{}`,
    host: W1,
    class: 'prepare',
    change: null,
    endedAt: null,
  }
  expect(away({ ...late, open: [order] })).toEqual(['w2'])
})
