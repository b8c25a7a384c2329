import type { HostFacts, InFlightOrder, PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedHostFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { type Membership, membershipOf } from './membership.ts'
import { serverBeingChanged } from './orders-in-flight.ts'

const NOW = 1_000_000
const NAMES = ['one', 'two', 'three']
const TWO = hostIdOf('two')
const converged = convergedPlannerInput(
  buildPlannerInput({
    now: NOW,
    hosts: NAMES.map((name, index) => buildHost({ name, now: NOW, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names: NAMES } }),
  }).input,
)

const up = convergedHostFacts(converged, TWO).k3s
if (up === null) throw new Error('two has no k3s')
const first = { ...up, wasActive: false }
const starting = { ...first, state: 'starting' } as const

const order: InFlightOrder = {
  key: `k3s.start@${TWO}#{}`,
  kind: 'k3s.start',
  params: {},
  host: TWO,
  class: 'membership',
  change: TWO,
  endedAt: null,
}

/**
 * Builds the cluster with other facts for its second server, which has been offline for `offlineMs` (0 means
 * online).
 */
const withSecondServer = (
  facts: Partial<HostFacts>,
  offlineMs = 0,
  open: readonly InFlightOrder[] = [],
): PlannerInput => {
  const input = withFacts(converged, { [TWO]: facts })
  const host = input.view.hosts[TWO]
  if (host === undefined) throw new Error('two is not in the view')
  const online = { value: offlineMs === 0, seenAt: NOW - offlineMs }
  return {
    ...input,
    open,
    view: { ...input.view, hosts: { ...input.view.hosts, [TWO]: { ...host, online } } },
  }
}

/** Builds the cluster with other facts for its second server, which is leaving. */
const leaving = (facts: Partial<HostFacts>): PlannerInput => {
  const input = withSecondServer(facts)
  return { ...input, resolved: { ...input.resolved, leaving: [TWO] } }
}

const bare = { k3s: null, etcd: 'none', listed: 'none' } as const
const learner = { k3s: starting, etcd: 'learner', listed: 'learner' } as const

describe('membershipOf', () => {
  it.each<[Membership, string, PlannerInput]>([
    ['none', 'has nothing of k3s', withSecondServer(bare)],
    ['none', 'was starting and is in no list', withSecondServer({ ...bare, k3s: starting })],
    [
      'none',
      'lives in an earlier incarnation',
      withSecondServer({ k3s: { ...up, incarnation: 0 }, etcd: 'none' }),
    ],
    [
      'none',
      'came back after etcd had let go of it',
      leaving({ k3s: up, etcd: 'unhealthy', listed: 'none' }),
    ],
    ['voter', 'leaves and is still listed', leaving({ listed: 'voter' })],
    ['joining', 'is being started', withSecondServer({ ...bare, k3s: starting }, 0, [order])],
    ['joining', 'has no vote yet', withSecondServer(learner)],
    ['joining', 'has lost its connection a moment ago', withSecondServer(learner, 10_000)],
    [
      'joining',
      'was stopped before its learner had a vote',
      withSecondServer({ ...learner, k3s: { ...first, state: 'stopped' }, etcd: 'none' }),
    ],
    ['lost', 'has been away for a minute without a vote', withSecondServer(learner, 70_000)],
    [
      'lost',
      'was stopped without a vote and has been away since',
      withSecondServer({ ...learner, k3s: { ...first, state: 'stopped' }, etcd: 'none' }, 70_000),
    ],
    ['lost', 'is bare, and its learner is still listed', withSecondServer({ ...bare, listed: 'learner' })],
    [
      'stopped',
      'was up and does not run',
      withSecondServer({ k3s: { ...up, state: 'failed' }, etcd: 'none' }),
    ],
    ['voter', 'votes by its own word', withSecondServer({})],
    [
      'voter',
      'comes up and votes by the word of another',
      withSecondServer({ k3s: starting, etcd: 'none', listed: 'voter' }),
    ],
    ['silent', 'has lost the others', withSecondServer({ etcd: 'unhealthy' })],
    ['silent', 'is away', withSecondServer({}, 1_000)],
  ])('etcd membership is "%s" for a server that %s', (expected, _what, input) => {
    expect(membershipOf(input, TWO)).toBe(expected)
  })

  it('a 10 s old report no longer proves that a server votes while etcd membership is changing', () => {
    const later = { ...converged, now: NOW + 10_000 }
    expect([membershipOf(later, TWO), membershipOf({ ...later, isPaced: true }, TWO)]).toEqual([
      'voter',
      'late',
    ])
  })

  it('a server whose facts take 4 s to read may be two reads and a pause later', () => {
    const two = converged.view.hosts[TWO]
    const hosts = { ...converged.view.hosts, ...(two && { [TWO]: { ...two, readMs: 4_000 } }) }
    const after = (ms: number) =>
      membershipOf({ ...converged, view: { ...converged.view, hosts }, now: NOW + ms, isPaced: true }, TWO)
    expect([after(23_000), after(23_001)]).toEqual(['voter', 'late'])
  })
})

describe('serverBeingChanged', () => {
  it.each<[string, PlannerInput, boolean]>([
    ['while a server joins', withSecondServer(learner, 0, [order]), true],
    [
      'until it votes, although its order is still open',
      withSecondServer({ k3s: starting }, 0, [order]),
      false,
    ],
    ['until its order has ended where it was up before, and votes', withSecondServer({}, 0, [order]), true],
    ['while it is briefly offline', withSecondServer({ ...bare, k3s: starting }, 10_000, [order]), true],
    [
      "until it has been offline for a minute and isn't an etcd member",
      withSecondServer({ ...bare, k3s: starting }, 70_000, [order]),
      false,
    ],
    [
      'also while a voting member is removed',
      withSecondServer({}, 0, [{ ...order, key: `etcd.remove@${TWO}#{}` }]),
      true,
    ],
    ['not for an agent', { ...converged, open: [{ ...order, change: hostIdOf('four') }] }, false],
  ])('serverBeingChanged tells whether a server is being changed: %s', (_what, input, expected) => {
    expect(serverBeingChanged(input)?.server).toBe(expected ? TWO : undefined)
  })
})
