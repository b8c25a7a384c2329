import type { HostFacts, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { planRound } from '../plan-round.ts'
import { expiredWaits } from '../waits/timers.ts'

const starts = (input: PlannerInput): readonly string[] =>
  buildPlan(input).phases.flatMap(({ lines }) =>
    lines
      .filter(({ action: { kind } }) => kind === 'k3s.start')
      .map(({ action: { host } }) => hostNameOf(input, host)),
  )

const names = ['one', 'w1', 'w2']
const hosts = names.map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
const spec = buildSpec({ servers: { names: ['one'] }, agents: { names: ['w1', 'w2'] } })
const converged = convergedPlannerInput(buildPlannerInput({ hosts, spec }).input)

/** Builds a cluster in mid-upgrade: the new binary is installed, but existing hosts still run the old version. */
const upgrading = (): PlannerInput => {
  const older = (name: string): Partial<HostFacts> => {
    const { k3s } = converged.view.hosts[hostIdOf(name)]?.own ?? {}
    return k3s ? { k3s: { ...k3s, current: false, runs: 'v1.35.1+k3s1' } } : {}
  }
  const fresh: Partial<HostFacts> = {
    k3s: { role: 'agent', state: 'stopped', wasActive: false, current: false, incarnation: 1 },
    node: 'absent',
  }
  return withFacts(converged, {
    [hostIdOf('one')]: older('one'),
    [hostIdOf('w1')]: older('w1'),
    [hostIdOf('w2')]: fresh,
  })
}

it('delays a new agent during an upgrade until the servers are upgraded', () => {
  expect(plannedActions(upgrading())).not.toContain('k3s.start w2')
  expect(plannedWaits(upgrading())).toContain('after-servers w2')
  expect(starts(upgrading())).toEqual(['one', 'w2', 'w1'])
  expect(buildPlan(upgrading()).findings.filter(({ level }) => level !== 'note')).toEqual([])
})

it('a change to inherited settings restarts the server first, then the agents', () => {
  const { config, k3s } = converged.view.hosts[hostIdOf('one')]?.own ?? {}
  const changed = { ...converged, resolved: { ...converged.resolved, shared: 1 } }
  const behind = (name: string): Partial<HostFacts> => {
    const own = converged.view.hosts[hostIdOf(name)]?.own.k3s
    return own ? { k3s: { ...own, shared: 0 } } : {}
  }
  const agents = { [hostIdOf('w1')]: behind('w1'), [hostIdOf('w2')]: behind('w2') }
  const older = { text: `${config?.text ?? ''}flannel-backend: host-gw\n`, overridden: {} }
  const unwritten = withFacts(changed, { ...agents, [hostIdOf('one')]: { config: older } })
  expect(starts(unwritten)).toEqual(['one', 'w1', 'w2'])
  const written = k3s ? { [hostIdOf('one')]: { k3s: { ...k3s, current: false } } } : {}
  expect(starts(withFacts(changed, { ...agents, ...written }))).toEqual(['one', 'w1', 'w2'])
  expect(starts(withFacts(changed, agents))).toEqual(['w1', 'w2'])
})

it("a stopped agent needn't wait for another agent's restart, but does wait for the servers", () => {
  const outdated = (name: string, more: object = {}): Record<string, Partial<HostFacts>> => {
    const { k3s } = converged.view.hosts[hostIdOf(name)]?.own ?? {}
    return k3s ? { [hostIdOf(name)]: { k3s: { ...k3s, current: false, ...more } } } : {}
  }
  const host = hostIdOf('w1')
  const stuck: PlannerInput = {
    ...converged,
    open: [
      {
        key: `k3s.start@${host}#{}`,
        kind: 'k3s.start',
        params: {},
        host,
        class: 'disrupt',
        change: host,
        endedAt: null,
      },
    ],
  }
  const doesWith = (facts: Record<string, Partial<HostFacts>>): readonly string[] =>
    plannedActions(withFacts(stuck, facts))
  expect(doesWith(outdated('w2', { state: 'stopped' }))).toContain('k3s.start w2')
  expect(doesWith(outdated('w2'))).not.toContain('k3s.start w2')
  expect(doesWith(outdated('w2', { state: 'stopped', runs: 'v1.35.1+k3s1' }))).not.toContain('k3s.start w2')
  expect(doesWith({ ...outdated('w2', { state: 'stopped' }), ...outdated('one') })).not.toContain(
    'k3s.start w2',
  )
})

it("an agent with new settings doesn't restart while its server's config is still being written", () => {
  const one = hostIdOf('one')
  const w1 = hostIdOf('w1')
  const { k3s } = converged.view.hosts[w1]?.own ?? {}
  const written = withFacts(converged, k3s ? { [w1]: { k3s: { ...k3s, current: false } } } : {})
  const order = {
    key: `k3s.config@${one}#{}`,
    kind: 'k3s.config',
    params: {},
    host: one,
    class: 'prepare',
    change: null,
    endedAt: null,
  } as const
  expect(plannedActions(written)).toContain('k3s.start w1')
  expect(plannedActions({ ...written, open: [order] })).not.toContain('k3s.start w1')
})

it("a first server that takes 20 minutes to prepare doesn't use up the time for its API", () => {
  const apiWaits = (input: PlannerInput) => planRound(input).waits.filter(({ kind }) => kind === 'api')
  const { input } = buildPlannerInput({ hosts, spec })
  const preparing = apiWaits(input)
  const k3s = { role: 'server', state: 'starting', wasActive: false, current: true, incarnation: 1 } as const
  const starting = apiWaits(withFacts(input, { [hostIdOf('one')]: { k3s } }))
  const since = Object.fromEntries(preparing.map(({ key }) => [key, 0]))
  expect([preparing.length, starting.length]).toEqual([1, 1])
  expect(expiredWaits([...preparing, ...starting], since, 20 * 60_000)).toEqual([])
})
