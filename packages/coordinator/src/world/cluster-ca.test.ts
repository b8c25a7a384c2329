import { BARE_TOLD, type HostId, type Role, type ToldFacts } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { HostRow } from '../store/hosts.ts'
import { caFor, clusterCa, pinnedTo } from './cluster-ca.ts'
import { emptyWorld, type World } from './world.ts'

const [ONE, TWO, WORKER] = ['h-aaaaaaaaaaaaaaaa', 'h-bbbbbbbbbbbbbbbb', 'h-cccccccccccccccc'] as [
  HostId,
  HostId,
  HostId,
]
const [CA, OTHER] = ['a'.repeat(64), 'b'.repeat(64)]
const settled = {
  roles: { [ONE]: 'server', [TWO]: 'server', [WORKER]: 'agent' } as Record<HostId, Role>,
  incarnation: 1,
}

const K3S = { role: 'server', state: 'active', incarnation: 1, datastore: 'etcd' } as ToldFacts['k3s']
const ETCD = { member: 'voter', healthy: true, leader: '1' } as ToldFacts['etcd']
const telling = (ca: string | null, more: Partial<ToldFacts> = {}): ToldFacts => ({
  ...BARE_TOLD,
  k3s: K3S,
  etcd: ETCD,
  trust: { ca, pinned: ca },
  ...more,
})

const rowOf = (id: HostId, facts: ToldFacts): HostRow =>
  ({ id, findings: [], facts: { value: { facts, cluster: null }, seenAt: 5 } }) as never

const worldOf = (told: Readonly<Record<HostId, ToldFacts>>, offline: readonly HostId[] = []): World => {
  const world = emptyWorld()
  for (const [key, facts] of Object.entries(told)) {
    const id = key as HostId
    world.hosts.set(id, rowOf(id, facts))
    world.live.set(id, { online: !offline.includes(id), onlineAt: 0, clockOffsetMs: null })
  }
  return world
}

describe('clusterCaOf', () => {
  it('returns the CA that all voting servers report', () => {
    expect(clusterCa(worldOf({ [ONE]: telling(CA), [TWO]: telling(CA) }), settled)).toEqual({
      hash: CA,
      other: null,
      awaited: null,
    })
  })

  it('returns no CA when two servers disagree, and names the second', () => {
    expect(clusterCa(worldOf({ [ONE]: telling(CA), [TWO]: telling(OTHER) }), settled)).toEqual({
      hash: null,
      other: TWO,
      awaited: null,
    })
  })

  it.each<[string, Partial<ToldFacts>]>([
    ['has no vote', { etcd: { ...ETCD, member: 'learner' } as ToldFacts['etcd'] }],
    ['knows no leader', { etcd: { ...ETCD, leader: null } as ToldFacts['etcd'] }],
    ['is stopped', { k3s: { ...K3S, state: 'stopped' } as ToldFacts['k3s'] }],
    [
      'is only starting, on SQLite',
      { k3s: { ...K3S, state: 'starting', datastore: 'sqlite' } as ToldFacts['k3s'] },
    ],
    ['lives in an earlier incarnation', { k3s: { ...K3S, incarnation: 0 } as ToldFacts['k3s'] }],
  ])('ignores the CA reported by a server that %s', (_what, more) => {
    expect(clusterCa(worldOf({ [ONE]: telling(CA), [TWO]: telling(OTHER, more) }), settled).hash).toBe(CA)
    expect(clusterCa(worldOf({ [TWO]: telling(OTHER, more) }), settled).hash).toBeNull()
  })

  it("accepts the first server's CA as soon as it is a voter, before its unit is active", () => {
    const k3s = { ...K3S, state: 'starting' } as ToldFacts['k3s']
    expect(clusterCa(worldOf({ [ONE]: telling(CA, { k3s }) }), settled).hash).toBe(CA)
  })

  it("awaits a running server that hasn't reported its CA yet, unless another has", () => {
    const awaited = (told: Readonly<Record<HostId, ToldFacts>>) => clusterCa(worldOf(told), settled).awaited
    expect(awaited({ [ONE]: telling(null) })).toBe(ONE)
    expect(awaited({ [ONE]: telling(null), [TWO]: telling(CA) })).toBeNull()
    expect(awaited({ [ONE]: telling(null, { trust: null }) })).toBeNull()
    expect(awaited({ [ONE]: telling(null, { k3s: null }) })).toBeNull()
  })

  it('awaits the CA while the servers that could report it are unhealthy or offline', () => {
    const unwell = { etcd: { ...ETCD, healthy: false } as ToldFacts['etcd'] }
    const starting = { k3s: { ...K3S, state: 'starting', datastore: 'sqlite' } as ToldFacts['k3s'] }
    expect(clusterCa(worldOf({ [ONE]: telling(CA, unwell) }), settled).awaited).toBe(ONE)
    expect(clusterCa(worldOf({ [ONE]: telling(CA, { etcd: null }) }), settled).awaited).toBe(ONE)
    expect(clusterCa(worldOf({ [ONE]: telling(CA, starting) }), settled).awaited).toBe(ONE)
    expect(clusterCa(worldOf({ [ONE]: telling(CA) }, [ONE]), settled).awaited).toBe(ONE)
    // TWO is serving, but its Drover agent is too old to ever report a CA.
    const old = { [TWO]: telling(null, { trust: null }) }
    expect(clusterCa(worldOf({ [ONE]: telling(CA, unwell), ...old }), settled).awaited).toBeNull()
  })

  it('ignores the CA reported by an agent node or an offline server', () => {
    expect(clusterCa(worldOf({ [ONE]: telling(CA), [WORKER]: telling(OTHER) }), settled).hash).toBe(CA)
    expect(clusterCa(worldOf({ [WORKER]: telling(OTHER) }), settled).hash).toBeNull()
    expect(clusterCa(worldOf({ [ONE]: telling(CA) }, [ONE]), settled).hash).toBeNull()
  })
})

describe("a host's CA pin", () => {
  const known = { hash: CA }
  const unknown = { hash: null }
  const host = (trust: ToldFacts['trust']): HostRow => rowOf(WORKER, { ...BARE_TOLD, trust })

  it("is true when the host's tokens name the cluster's CA, and omitted when either is unknown", () => {
    expect(pinnedTo(known, host({ ca: null, pinned: CA }))).toEqual({ pinned: true })
    expect(pinnedTo(known, host({ ca: null, pinned: OTHER }))).toEqual({ pinned: false })
    expect(pinnedTo(known, host({ ca: null, pinned: null }))).toEqual({ pinned: false })
    expect(pinnedTo(known, host(null))).toEqual({})
    expect(pinnedTo(unknown, host({ ca: null, pinned: CA }))).toEqual({})
  })

  it("gets the cluster's CA, or keeps the host's current one while the cluster's is unknown", () => {
    expect(caFor(known, host({ ca: null, pinned: null }))).toBe(CA)
    expect(caFor(unknown, host({ ca: null, pinned: OTHER }))).toBe(OTHER)
    expect(caFor(known, host(null))).toBe(CA)
    expect(caFor(unknown, host(null))).toBeNull()
  })
})
