import { DEFAULT_REPORTED_FACTS, type HostId, type Role, type ReportedFacts } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { HostRow } from '../../store/hosts.ts'
import { caHashForHost, clusterCaOf, hostCaPinStatus } from './cluster-ca.ts'
import { emptyFleetState, type FleetState } from './fleet-state.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const TWO = 'h-bbbbbbbbbbbbbbbb' as HostId
const WORKER = 'h-cccccccccccccccc' as HostId
const CA = 'a'.repeat(64)
const OTHER = 'b'.repeat(64)
const resolved = {
  roles: { [ONE]: 'server', [TWO]: 'server', [WORKER]: 'agent' } as Record<HostId, Role>,
  incarnation: 1,
}

const K3S = { role: 'server', state: 'active', incarnation: 1, datastore: 'etcd' } as ReportedFacts['k3s']
const ETCD = { member: 'voter', healthy: true, leader: '1' } as ReportedFacts['etcd']
const reporting = (ca: string | null, more: Partial<ReportedFacts> = {}): ReportedFacts => ({
  ...DEFAULT_REPORTED_FACTS,
  k3s: K3S,
  etcd: ETCD,
  trust: { ca, pinned: ca },
  ...more,
})

const rowOf = (id: HostId, facts: ReportedFacts): HostRow =>
  ({ id, findings: [], facts: { value: { facts, cluster: null }, seenAt: 5 } }) as never

const stateOf = (
  reports: Readonly<Record<HostId, ReportedFacts>>,
  offline: readonly HostId[] = [],
): FleetState => {
  const state = emptyFleetState()
  for (const [key, facts] of Object.entries(reports)) {
    const id = key as HostId
    state.hosts.set(id, rowOf(id, facts))
    state.live.set(id, { online: !offline.includes(id), onlineAt: 0, clockOffsetMs: null })
  }
  return state
}

describe('clusterCaOf', () => {
  it('returns the CA that all voting servers report', () => {
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA), [TWO]: reporting(CA) }), resolved)).toEqual({
      hash: CA,
      other: null,
      awaited: null,
    })
  })

  it('returns no CA when two servers disagree, and names the second', () => {
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA), [TWO]: reporting(OTHER) }), resolved)).toEqual({
      hash: null,
      other: TWO,
      awaited: null,
    })
  })

  it.each<[string, Partial<ReportedFacts>]>([
    ['has no vote', { etcd: { ...ETCD, member: 'learner' } as ReportedFacts['etcd'] }],
    ['knows no leader', { etcd: { ...ETCD, leader: null } as ReportedFacts['etcd'] }],
    ['is stopped', { k3s: { ...K3S, state: 'stopped' } as ReportedFacts['k3s'] }],
    [
      'is only starting, on SQLite',
      { k3s: { ...K3S, state: 'starting', datastore: 'sqlite' } as ReportedFacts['k3s'] },
    ],
    ['lives in an earlier incarnation', { k3s: { ...K3S, incarnation: 0 } as ReportedFacts['k3s'] }],
  ])('ignores the CA reported by a server that %s', (_what, more) => {
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA), [TWO]: reporting(OTHER, more) }), resolved).hash).toBe(
      CA,
    )
    expect(clusterCaOf(stateOf({ [TWO]: reporting(OTHER, more) }), resolved).hash).toBeNull()
  })

  it("accepts the first server's CA as soon as it is a voter, before its unit is active", () => {
    const k3s = { ...K3S, state: 'starting' } as ReportedFacts['k3s']
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA, { k3s }) }), resolved).hash).toBe(CA)
  })

  it("a running server that hasn't reported its CA is waited for, unless another has reported one", () => {
    const awaited = (reports: Readonly<Record<HostId, ReportedFacts>>) =>
      clusterCaOf(stateOf(reports), resolved).awaited
    expect(awaited({ [ONE]: reporting(null) })).toBe(ONE)
    expect(awaited({ [ONE]: reporting(null), [TWO]: reporting(CA) })).toBeNull()
    expect(awaited({ [ONE]: reporting(null, { trust: null }) })).toBeNull()
    expect(awaited({ [ONE]: reporting(null, { k3s: null }) })).toBeNull()
  })

  it('awaits the CA while the servers that could report it are unhealthy or offline', () => {
    const unhealthy = { etcd: { ...ETCD, healthy: false } as ReportedFacts['etcd'] }
    const starting = { k3s: { ...K3S, state: 'starting', datastore: 'sqlite' } as ReportedFacts['k3s'] }
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA, unhealthy) }), resolved).awaited).toBe(ONE)
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA, { etcd: null }) }), resolved).awaited).toBe(ONE)
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA, starting) }), resolved).awaited).toBe(ONE)
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA) }, [ONE]), resolved).awaited).toBe(ONE)
    // TWO is serving, but its Drover agent is too old to ever report a CA.
    const old = { [TWO]: reporting(null, { trust: null }) }
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA, unhealthy), ...old }), resolved).awaited).toBeNull()
  })

  it('ignores the CA reported by an agent node or an offline server', () => {
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA), [WORKER]: reporting(OTHER) }), resolved).hash).toBe(CA)
    expect(clusterCaOf(stateOf({ [WORKER]: reporting(OTHER) }), resolved).hash).toBeNull()
    expect(clusterCaOf(stateOf({ [ONE]: reporting(CA) }, [ONE]), resolved).hash).toBeNull()
  })
})

describe("a host's CA pin", () => {
  const known = { hash: CA }
  const unknown = { hash: null }
  const host = (trust: ReportedFacts['trust']): HostRow => rowOf(WORKER, { ...DEFAULT_REPORTED_FACTS, trust })

  it("a host counts as pinned if its tokens name the cluster's CA, and as unknown if either is unknown", () => {
    expect(hostCaPinStatus(known, host({ ca: null, pinned: CA }))).toEqual({ pinned: true })
    expect(hostCaPinStatus(known, host({ ca: null, pinned: OTHER }))).toEqual({ pinned: false })
    expect(hostCaPinStatus(known, host({ ca: null, pinned: null }))).toEqual({ pinned: false })
    expect(hostCaPinStatus(known, host(null))).toEqual({})
    expect(hostCaPinStatus(unknown, host({ ca: null, pinned: CA }))).toEqual({})
  })

  it("a host's tokens get the cluster's CA hash, or keep their own while the cluster's is unknown", () => {
    expect(caHashForHost(known, host({ ca: null, pinned: null }))).toBe(CA)
    expect(caHashForHost(unknown, host({ ca: null, pinned: OTHER }))).toBe(OTHER)
    expect(caHashForHost(known, host(null))).toBe(CA)
    expect(caHashForHost(unknown, host(null))).toBeNull()
  })
})
