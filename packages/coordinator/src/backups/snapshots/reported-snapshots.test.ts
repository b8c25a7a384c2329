import { DEFAULT_REPORTED_FACTS, type HostId, type SnapshotFact, STEPS } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { countServersWithSnapshot, reportedSnapshotsOf } from './reported-snapshots.ts'
import { emptyFleetState, type FleetState } from '../../fleet/state/fleet-state.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const TWO = 'h-bbbbbbbbbbbbbbbb' as HostId
const AGENT = 'h-cccccccccccccccc' as HostId
const SNAPSHOT: SnapshotFact = { ...STEPS['snapshot.copy'].example.snapshot, opens: true }
const resolved = { roles: { [ONE]: 'server', [TWO]: 'server', [AGENT]: 'agent' } } as ClusterRow['resolved']

const stateWith = (...reports: readonly (readonly [HostId, readonly SnapshotFact[]])[]): FleetState => {
  const state = emptyFleetState()
  state.clusters.set('home', { name: 'home', resolved } as ClusterRow)
  for (const [id, snapshots] of reports) {
    const facts = { value: { facts: { ...DEFAULT_REPORTED_FACTS, snapshots }, cluster: null }, seenAt: 1 }
    state.hosts.set(id, { id, facts } as unknown as HostRow)
  }
  return state
}

it('counts each server that reports a snapshot once, and ignores agent nodes', () => {
  const again = { ...SNAPSHOT, sha256: 'b'.repeat(64) }
  expect(countServersWithSnapshot(stateWith([ONE, [SNAPSHOT, again]], [AGENT, [SNAPSHOT]]), SNAPSHOT)).toBe(1)
  expect(countServersWithSnapshot(stateWith([ONE, [SNAPSHOT]], [TWO, [again]]), SNAPSHOT)).toBe(2)
  expect(reportedSnapshotsOf(stateWith([AGENT, [SNAPSHOT]]), { resolved })).toEqual([])
})
