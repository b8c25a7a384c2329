import { BARE_TOLD, type HostId, type SnapshotFact, STEPS } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { serversThatTold, toldSnapshots } from './told-snapshots.ts'
import { emptyWorld, type World } from './world.ts'

const [ONE, TWO, AGENT] = ['h-aaaaaaaaaaaaaaaa', 'h-bbbbbbbbbbbbbbbb', 'h-cccccccccccccccc'] as [
  HostId,
  HostId,
  HostId,
]
const SNAPSHOT: SnapshotFact = { ...STEPS['snapshot.copy'].example.snapshot, opens: true }
const settled = { roles: { [ONE]: 'server', [TWO]: 'server', [AGENT]: 'agent' } } as ClusterRow['settled']

const telling = (...told: readonly (readonly [HostId, readonly SnapshotFact[]])[]): World => {
  const world = emptyWorld()
  world.clusters.set('home', { name: 'home', settled } as ClusterRow)
  for (const [id, snapshots] of told) {
    const facts = { value: { facts: { ...BARE_TOLD, snapshots }, cluster: null }, seenAt: 1 }
    world.hosts.set(id, { id, facts } as unknown as HostRow)
  }
  return world
}

it('counts each server that reports a snapshot once, and ignores agent nodes', () => {
  const again = { ...SNAPSHOT, sha256: 'b'.repeat(64) }
  expect(serversThatTold(telling([ONE, [SNAPSHOT, again]], [AGENT, [SNAPSHOT]]), SNAPSHOT)).toBe(1)
  expect(serversThatTold(telling([ONE, [SNAPSHOT]], [TWO, [again]]), SNAPSHOT)).toBe(2)
  expect(toldSnapshots(telling([AGENT, [SNAPSHOT]]), { settled })).toEqual([])
})
