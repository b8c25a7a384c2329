import type { SnapshotFact } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { selectPruneJobs } from './retention.ts'

const snapshot = (name: string, good = true, cluster = 'home'): SnapshotFact =>
  ({ name, cluster, grade: good ? 'consistent' : 'degraded', opens: true }) as SnapshotFact
const NOW = Date.parse('2026-11-21T12:01:00Z')
const pruned = (all: readonly SnapshotFact[], keep: number): readonly string[] =>
  selectPruneJobs(all, { name: 'six', keep }, { cluster: 'home', now: NOW }).map(
    ({ what, schedule, at }) => `${what} ${schedule} ${new Date(at).toISOString().slice(8, 16)}`,
  )

describe('selectPruneJobs', () => {
  it('pruning deletes the snapshots older than the newest `keep` restorable ones', () => {
    const all = ['six-20261121t0600z', 'six-20261120t0000z', 'six-20261121t0000z', 'six-20261121t1200z'].map(
      (name) => snapshot(name),
    )
    expect(pruned(all, 2)).toEqual(['prune six 20T00:00', 'prune six 21T00:00'])
    expect(pruned(all, 4)).toEqual([])
    expect(pruned(all, 1)).toHaveLength(3)
  })

  it("only restorable snapshots count toward a schedule's retention limit", () => {
    const all = [
      snapshot('six-20261120t0000z'),
      snapshot('six-20261120t0600z', false),
      snapshot('six-20261121t0000z'),
      snapshot('six-20261121t0600z', false),
      snapshot('six-20261121t1200z', false),
    ]
    expect(pruned(all, 2)).toEqual([])
    expect(pruned(all, 1)).toEqual(['prune six 20T00:00', 'prune six 20T06:00'])
    expect(
      pruned(
        all.map((one) => ({ ...one, opens: false })),
        1,
      ),
    ).toEqual([])
  })

  it('snapshots dated in the future are pruned one at a time and never displace other snapshots', () => {
    const future = ['six-20261222t0000z', 'six-20261222t0600z', 'six-20261222t1200z'].map((name) =>
      snapshot(name),
    )
    const all = [...future, snapshot('six-20261121t0600z'), snapshot('six-20261121t1200z')]
    expect(pruned(all, 2)).toEqual(['prune six 22T00:00'])
    expect(pruned(all, 5)).toEqual([])
  })

  it("snapshots dated in the future aren't pruned while no other snapshot is restorable", () => {
    const all = [
      snapshot('six-20261222t0000z'),
      snapshot('six-20261222t0600z'),
      snapshot('six-20261121t1200z', false),
    ]
    expect(pruned(all, 1)).toEqual([])
  })

  it('never prunes manual snapshots or those of other schedules and clusters', () => {
    const all = [
      snapshot('manual-aaaaaaaaaaaaaaaa'),
      snapshot('seven-20261120t0000z'),
      snapshot('six-20261119t0000z', true, 'other'),
      snapshot('six-20261120t0000z'),
      snapshot('six-20261121t0000z'),
    ]
    expect(pruned(all, 1)).toEqual(['prune six 20T00:00'])
  })
})
