import { DEFAULT_REPORTED_FACTS, type HostId } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow, StoredClusterObservation } from '../../store/hosts.ts'
import { buildPlannerView } from './planner-view.ts'
import { emptyFleetState } from './fleet-state.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa'
const TWO = 'h-bbbbbbbbbbbbbbbb'
const WORKER = 'h-cccccccccccccccc'
const NODE = { name: 'one', ready: true, cordoned: false, version: 'v1.36.2+k3s1', ip: '10.0.0.11' }
type Seen = {
  readonly at: number
  readonly observation: StoredClusterObservation | null
  readonly online?: boolean
}

/** Returns the API and Node state derived from two servers' reports. */
const seen = (one: Seen, two: Seen): { api: unknown; node: unknown } => {
  const state = emptyFleetState()
  state.clusters.set('home', {
    name: 'home',
    resolved: { roles: { [ONE]: 'server', [TWO]: 'server' }, node: {} },
  } as unknown as ClusterRow)
  for (const [id, { at, observation, online = true }] of [
    [ONE, one],
    [TWO, two],
  ] as const) {
    const row = {
      id,
      name: id === ONE ? 'one' : 'two',
      state: 'active',
      inventory: { sections: {}, seenAt: {} },
      findings: [],
      facts: { value: { facts: DEFAULT_REPORTED_FACTS, cluster: observation }, seenAt: at },
    }
    state.hosts.set(id as HostId, row as unknown as HostRow)
    state.live.set(id as HostId, { online, onlineAt: 0, clockOffsetMs: 0 })
  }
  const view = buildPlannerView(state, { cluster: 'home', hosts: 'members', now: 100_000 })
  return { api: view.facts.api, node: view.hosts[ONE as HostId]?.external.node }
}

const ready = { ready: true, nodes: { one: NODE } }

describe('etcd leader', () => {
  const etcd = (id: string, leader: string | null): object => ({
    id,
    member: 'voter',
    healthy: true,
    leader,
    raftIndex: 1,
    members: null,
  })
  const leaderOf = (...reported: readonly [HostId, object | null, number][]): unknown => {
    const state = emptyFleetState()
    state.clusters.set('home', {
      name: 'home',
      resolved: { roles: { [ONE]: 'server', [TWO]: 'server', [WORKER]: 'agent' }, node: {} },
    } as unknown as ClusterRow)
    for (const [id, member, at] of reported) {
      const row = {
        id,
        name: id,
        state: 'active',
        inventory: { sections: {}, seenAt: {} },
        findings: [],
        facts: { value: { facts: { ...DEFAULT_REPORTED_FACTS, etcd: member }, cluster: null }, seenAt: at },
      }
      state.hosts.set(id, row as unknown as HostRow)
    }
    return buildPlannerView(state, { cluster: 'home', hosts: 'members', now: 100_000 }).facts.leader
  }
  const A = ONE as HostId
  const B = TWO as HostId

  it("an agent node's report of the etcd leader is ignored, however new", () => {
    expect(leaderOf([A, etcd('1', '1'), 90_000], [WORKER as HostId, etcd('3', '3'), 99_000])).toEqual({
      value: A,
      seenAt: 90_000,
    })
  })

  it('the etcd leader is taken from the newest server report that names one', () => {
    expect(leaderOf([A, etcd('1', '1'), 90_000], [B, etcd('2', '2'), 99_000])).toEqual({
      value: B,
      seenAt: 99_000,
    })
    expect(leaderOf([A, etcd('1', '1'), 90_000], [B, etcd('2', null), 99_000])).toEqual({
      value: A,
      seenAt: 90_000,
    })
  })

  it('the etcd leader is null when it is an unknown member, and undefined on SQLite', () => {
    expect(leaderOf([A, etcd('1', '7'), 90_000], [B, null, 99_000])).toEqual({ value: null, seenAt: 90_000 })
    expect(leaderOf([A, null, 90_000], [B, null, 99_000])).toBeUndefined()
  })
})

describe('a cluster of several servers', () => {
  it('reports the API as up when any server says so, whichever reported last', () => {
    const expected = { api: { value: 'up', seenAt: 90_000 }, node: 'ready' }
    expect(
      seen({ at: 90_000, observation: ready }, { at: 99_000, observation: { ready: false, nodes: null } }),
    ).toEqual(expected)
    expect(seen({ at: 90_000, observation: ready }, { at: 99_000, observation: null })).toEqual(expected)
  })

  it('takes the Nodes from the newest report that has them', () => {
    const absent = { ready: true, nodes: {} }
    expect(seen({ at: 90_000, observation: ready }, { at: 99_000, observation: absent })).toEqual({
      api: { value: 'up', seenAt: 99_000 },
      node: 'absent',
    })
  })

  it('a report that the API is up is ignored if it is stale or from an offline server', () => {
    const down = { value: 'down', seenAt: 99_000 }
    expect(
      seen(
        { at: 90_000, observation: ready, online: false },
        { at: 99_000, observation: { ready: false, nodes: null } },
      ).api,
    ).toEqual(down)
    expect(
      seen({ at: 50_000, observation: ready }, { at: 99_000, observation: { ready: false, nodes: null } }),
    ).toEqual({
      api: down,
      node: undefined,
    })
  })
})

describe('a rebooted host', () => {
  const online = (reported: string | undefined, boot: string | undefined): boolean | undefined => {
    const state = emptyFleetState()
    state.clusters.set('home', {
      name: 'home',
      resolved: { roles: { [ONE]: 'server' }, node: {} },
    } as unknown as ClusterRow)
    const facts = {
      value: { facts: DEFAULT_REPORTED_FACTS, cluster: null },
      seenAt: 99_000,
      ...(reported === undefined ? {} : { boot: reported }),
    }
    const row = {
      id: ONE,
      name: 'one',
      state: 'active',
      inventory: { sections: {}, seenAt: {} },
      findings: [],
      facts,
    }
    state.hosts.set(ONE as HostId, row as unknown as HostRow)
    state.live.set(ONE as HostId, {
      online: true,
      onlineAt: 99_500,
      clockOffsetMs: 0,
      ...(boot === undefined ? {} : { boot }),
    })
    return buildPlannerView(state, { cluster: 'home', hosts: 'members', now: 100_000 }).hosts[ONE as HostId]
      ?.online.value
  }

  it('a rebooted host counts as online only once it has reported its state since the reboot', () => {
    expect(online('b-1 1', 'b-2 2')).toBe(false)
    expect(online('b-2 2', 'b-2 2')).toBe(true)
  })

  it('a connected host counts as online when the boot id of its last report or session is unknown', () => {
    expect([online(undefined, 'b-2 2'), online('b-1 1', undefined)]).toEqual([true, true])
  })
})
