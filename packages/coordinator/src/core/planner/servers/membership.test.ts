import type { HostFacts, OpenOrder, PlanInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { settledFacts, settledInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { type Membership, membershipOf } from './membership.ts'
import { serverBeingChanged } from './server-being-changed.ts'

const NOW = 1_000_000
const NAMES = ['one', 'two', 'three']
const TWO = hostIdOf('two')
const whole = settledInput(
  buildInput({
    now: NOW,
    hosts: NAMES.map((name, index) => buildHost({ name, now: NOW, ip: `10.0.0.${String(11 + index)}` })),
    spec: buildSpec({ servers: { names: NAMES } }),
  }).input,
)

const up = settledFacts(whole, TWO).k3s
if (up === null) throw new Error('two has no k3s')
const first = { ...up, wasActive: false }
const starting = { ...first, state: 'starting' } as const

const order: OpenOrder = {
  key: `k3s.start@${TWO}#{}`,
  host: TWO,
  class: 'membership',
  change: TWO,
  endedAt: null,
}

/**
 * Builds the cluster with other facts for its second server, which has been offline for `offlineMs` (0 means
 * online).
 */
const seen = (facts: Partial<HostFacts>, awayMs = 0, open: readonly OpenOrder[] = []): PlanInput => {
  const input = withFacts(whole, { [TWO]: facts })
  const host = input.view.hosts[TWO]
  if (host === undefined) throw new Error('two is not in the view')
  const online = { value: awayMs === 0, seenAt: NOW - awayMs }
  return {
    ...input,
    open,
    view: { ...input.view, hosts: { ...input.view.hosts, [TWO]: { ...host, online } } },
  }
}

/** Builds the cluster with other facts for its second server, which is leaving. */
const leaving = (facts: Partial<HostFacts>): PlanInput => {
  const input = seen(facts)
  return { ...input, settled: { ...input.settled, leaving: [TWO] } }
}

const bare = { k3s: null, etcd: 'none', listed: 'none' } as const
const learner = { k3s: starting, etcd: 'learner', listed: 'learner' } as const

describe('membershipOf', () => {
  it.each<[Membership, string, PlanInput]>([
    ['none', 'has nothing of k3s', seen(bare)],
    ['none', 'was starting and is in no list', seen({ ...bare, k3s: starting })],
    ['none', 'lives in an earlier incarnation', seen({ k3s: { ...up, incarnation: 0 }, etcd: 'none' })],
    [
      'none',
      'came back after etcd had let go of it',
      leaving({ k3s: up, etcd: 'unhealthy', listed: 'none' }),
    ],
    ['voter', 'leaves and is still listed', leaving({ listed: 'voter' })],
    ['joining', 'is being started', seen({ ...bare, k3s: starting }, 0, [order])],
    ['joining', 'has no vote yet', seen(learner)],
    ['joining', 'has lost its connection a moment ago', seen(learner, 10_000)],
    [
      'joining',
      'was stopped before its learner had a vote',
      seen({ ...learner, k3s: { ...first, state: 'stopped' }, etcd: 'none' }),
    ],
    ['lost', 'has been away for a minute without a vote', seen(learner, 70_000)],
    [
      'lost',
      'was stopped without a vote and has been away since',
      seen({ ...learner, k3s: { ...first, state: 'stopped' }, etcd: 'none' }, 70_000),
    ],
    ['lost', 'is bare, and its learner is still listed', seen({ ...bare, listed: 'learner' })],
    ['stopped', 'was up and does not run', seen({ k3s: { ...up, state: 'failed' }, etcd: 'none' })],
    ['voter', 'votes by its own word', seen({})],
    [
      'voter',
      'comes up and votes by the word of another',
      seen({ k3s: starting, etcd: 'none', listed: 'voter' }),
    ],
    ['silent', 'has lost the others', seen({ etcd: 'unhealthy' })],
    ['silent', 'is away', seen({}, 1_000)],
  ])('returns %s for a server that %s', (expected, _what, input) => {
    expect(membershipOf(input, TWO)).toBe(expected)
  })

  it('requires fresher facts while a run changes members', () => {
    const later = { ...whole, now: NOW + 10_000 }
    expect([membershipOf(later, TWO), membershipOf({ ...later, isPaced: true }, TWO)]).toEqual([
      'voter',
      'silent',
    ])
  })
})

describe('serverBeingChanged', () => {
  it.each<[string, PlanInput, boolean]>([
    ['while a server joins', seen(learner, 0, [order]), true],
    ['until it votes, although its order is still open', seen({ k3s: starting }, 0, [order]), false],
    ['until its order has ended where it was up before, and votes', seen({}, 0, [order]), true],
    ['while it is away for a moment', seen({ ...bare, k3s: starting }, 10_000, [order]), true],
    [
      'until it has been away for a minute and is no member',
      seen({ ...bare, k3s: starting }, 70_000, [order]),
      false,
    ],
    [
      'also while one that votes is taken out',
      seen({}, 0, [{ ...order, key: `etcd.remove@${TWO}#{}` }]),
      true,
    ],
    ['not for an agent', { ...whole, open: [{ ...order, change: hostIdOf('four') }] }, false],
  ])('decides whether a server counts as being changed: %s', (_what, input, expected) => {
    expect(serverBeingChanged(input)?.server).toBe(expected ? TWO : undefined)
  })
})
