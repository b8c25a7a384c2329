import {
  DEFAULT_REPORTED_FACTS,
  type EtcdFact,
  type HostId,
  type Role,
  type ResolvedConfig,
} from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { etcdMembershipAt, etcdMemberListOf, otherEtcdVotersOf } from './etcd-member-list.ts'
import { emptyFleetState, type MutableFleetState, type FleetState } from './fleet-state.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const TWO = 'h-bbbbbbbbbbbbbbbb' as HostId
const MEMBERS = [
  { id: '1', name: 'one-00000001', peer: 'https://10.0.0.11:2380', learner: false },
  { id: '2', name: '', peer: 'https://[fd00::12]:2380', learner: true },
]
const etcd = (patch: Partial<EtcdFact> = {}): EtcdFact => ({
  id: '1',
  member: 'voter',
  healthy: true,
  leader: '1',
  raftIndex: 7,
  members: MEMBERS,
  ...patch,
})
const roles = { [ONE]: 'server', [TWO]: 'server' } as Record<HostId, Role>

const stateOf = (
  reports: readonly (readonly [HostId, EtcdFact | null, number, boolean])[],
): MutableFleetState => {
  const state = emptyFleetState()
  for (const [id, fact, seenAt, online] of reports) {
    state.hosts.set(id, {
      id,
      facts: { value: { facts: { ...DEFAULT_REPORTED_FACTS, etcd: fact }, cluster: null }, seenAt },
    } as never)
    state.live.set(id, { online, onlineAt: 0, clockOffsetMs: null })
  }
  return state
}
const node = { [TWO]: { ip: 'fd00::12', iface: 'eth0' } } as ResolvedConfig['node']
const listed = (state: FleetState, ip: string): unknown =>
  etcdMembershipAt(etcdMemberListOf(state, { roles, node }), ip, TWO)

describe("a host's etcd membership", () => {
  it("a host is found in etcd's member list by its IP address, however the address is written", () => {
    const state = stateOf([[ONE, etcd(), 5, true]])
    expect(listed(state, '10.0.0.11')).toEqual({ listed: 'voter' })
    expect(listed(state, 'fd00:0::12')).toEqual({ listed: 'learner' })
    expect(listed(state, '10.0.0.13')).toEqual({ listed: 'none' })
  })

  it("the member at a host's address isn't its own if it is named after another server", () => {
    const state = stateOf([[ONE, etcd(), 5, true]])
    Object.assign(state.hosts.get(ONE) ?? {}, { name: 'one' })
    expect(listed(state, '10.0.0.11')).toEqual({ listed: 'none' })
  })

  it('the newest etcd member list wins when two voters report different ones', () => {
    const state = stateOf([
      [ONE, etcd(), 5, true],
      [TWO, etcd({ members: MEMBERS.slice(0, 1) }), 6, true],
    ])
    expect(listed(state, 'fd00::12')).toEqual({ listed: 'none' })
  })

  it.each([
    ['finished after the list was reported', { state: { kind: 'done' }, endedAt: 6 }, 'voter'],
    ['had ended before', { state: { kind: 'done' }, endedAt: 4 }, 'learner'],
    ['failed', { state: { kind: 'failed' }, endedAt: 6 }, 'learner'],
  ] as const)(
    "a learner's etcd membership is correct after a promotion step that %s",
    (_what, order, value) => {
      const state = stateOf([[ONE, etcd(), 5, true]])
      state.orders.set('ord-a', { kind: 'etcd.promote', host: ONE, change: TWO, ...order } as never)
      expect(listed(state, 'fd00::12')).toEqual({ listed: value })
    },
  )

  it.each([
    ['is offline', etcd(), false],
    ['is a learner', etcd({ member: 'learner', members: null }), true],
    ['knows no leader', etcd({ leader: null }), true],
    ['has no etcd', null, true],
  ] as const)(
    "a host's etcd membership is unknown when the only server that could report it %s",
    (_what, fact, online) => {
      expect(listed(stateOf([[ONE, fact, 5, online]]), '10.0.0.11')).toEqual({})
    },
  )
})

it.each([
  ['a voter with the current data', TWO, 2, '10.0.0.11', ['one-00000001']],
  ['not the server that asks', ONE, 2, '10.0.0.11', []],
  ['not a voter from before a restore', TWO, 1, '10.0.0.11', []],
  ["not a member at another address than its server's", TWO, 2, '10.0.0.99', []],
])('the voters that can confirm a removal: %s', (...[, asker, incarnation, ip, names]) => {
  const state = stateOf([[ONE, etcd(), 5, true]])
  Object.assign(state.hosts.get(ONE)?.facts?.value.facts ?? {}, { k3s: { incarnation } })
  const resolved = { roles, node: { [ONE]: { ip, iface: 'eth0' } } as ResolvedConfig['node'], incarnation: 2 }
  expect(otherEtcdVotersOf(state, resolved, asker).map(({ name }) => name)).toEqual(names)
})
