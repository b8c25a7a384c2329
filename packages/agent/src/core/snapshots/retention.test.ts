import { ClusterNameSchema, type SnapshotFact } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { type RollbackCopy, type CleanupInput, selectCleanup } from './retention.ts'

const DAY_MS = 86_400_000
const NOW = Date.parse('2026-11-21T12:00:00Z')
const snapshot = (name: string, days: number, change: Partial<SnapshotFact> = {}): SnapshotFact => ({
  name,
  cluster: ClusterNameSchema.parse('home'),
  incarnation: 1,
  datastore: 'sqlite',
  at: NOW - days * DAY_MS,
  bytes: 1,
  sha256: 'a'.repeat(64) as SnapshotFact['sha256'],
  grade: 'consistent',
  objects: 1,
  version: 'v1.36.2+k3s1',
  token: 'aaaaaaaaaaaa',
  opens: true,
  ...change,
})
const rollbackCopy = (incarnation: number, days: number): RollbackCopy => ({
  name: `db.before-${String(incarnation)}`,
  at: NOW - days * DAY_MS,
})
const select = (change: Partial<CleanupInput>) =>
  selectCleanup({ snapshots: [], rollbackCopies: [], cluster: 'home', keep: 3, days: 7, now: NOW, ...change })
const ageing = (...days: readonly number[]): SnapshotFact[] =>
  days.map((age) => snapshot(`before-v1.${String(age)}-1`, age))

describe('selectCleanup', () => {
  it('cleanup keeps the three newest automatic snapshots and all from the last week', () => {
    expect(select({ snapshots: ageing(10, 40, 20, 30, 50) }).snapshots).toEqual([
      'before-v1.40-1',
      'before-v1.50-1',
    ])
    expect(select({ snapshots: ageing(1, 2, 3, 4, 6, 8) }).snapshots).toEqual(['before-v1.8-1'])
    expect(select({ snapshots: ageing(100, 200, 300) }).snapshots).toEqual([])
    expect(select({ snapshots: ageing(1, 2, 3, 4, 5, 6, 7) }).snapshots).toEqual([])
  })

  it("snapshots dated in the future don't count among the three newest that cleanup keeps", () => {
    const future = [1, 2, 3].map((number) => snapshot(`restored-${String(number)}`, -30))
    expect(select({ snapshots: [...future, ...ageing(10, 20, 30, 40)] }).snapshots).toEqual([
      'before-v1.40-1',
    ])
  })

  it('rollback copies from restores have the same retention as snapshots, but are counted separately', () => {
    const rollbackCopies = [
      rollbackCopy(2, 90),
      rollbackCopy(3, 60),
      rollbackCopy(4, 30),
      rollbackCopy(5, 20),
      rollbackCopy(6, 0),
    ]
    expect(select({ rollbackCopies, snapshots: ageing(90) })).toEqual({
      snapshots: [],
      folders: ['db.before-3', 'db.before-2'],
    })
    expect(select({ rollbackCopies: [2, 3, 4, 5, 6].map((one) => rollbackCopy(one, 0)) }).folders).toEqual([])
  })

  it("cleanup deletes only this cluster's automatic snapshots, taken before or after a change", () => {
    const others = [
      'manual-aaaaaaaaaaaaaaaa',
      'snapshot-20261101t0000z',
      'before-20261101t0000z',
      'restorednot',
    ].map((name) => snapshot(name, 100))
    const own = ['restored-2', 'restored-3', 'before-v1.35.1-k3s1-1'].map((name, index) =>
      snapshot(name, 50 + index),
    )
    expect(select({ snapshots: [...others, ...own], keep: 1 }).snapshots).toEqual([
      'restored-3',
      'before-v1.35.1-k3s1-1',
    ])
    expect(
      select({
        snapshots: own.map((one) => ({ ...one, cluster: ClusterNameSchema.parse('other') })),
        keep: 1,
      }).snapshots,
    ).toEqual([])
  })

  it("cleanup never deletes a cluster's last restorable snapshot", () => {
    const bad = { grade: 'degraded' as const }
    const own = [...[1, 2, 3].map((age) => snapshot(`restored-${String(age)}`, age, bad)), ...ageing(20, 30)]
    expect(select({ snapshots: own }).snapshots).toEqual(['before-v1.30-1'])
    expect(select({ snapshots: [...own, snapshot('manual-aaaaaaaaaaaaaaaa', 90)] }).snapshots).toEqual([
      'before-v1.20-1',
      'before-v1.30-1',
    ])
    expect(select({ snapshots: own.map((one) => ({ ...one, opens: false })) }).snapshots).toEqual([
      'before-v1.20-1',
      'before-v1.30-1',
    ])
  })

  it("cleanup deletes nothing while the host's clock is earlier than all snapshots", () => {
    expect(select({ snapshots: ageing(20, 30, 40), keep: 1, now: NOW - 100 * DAY_MS }).snapshots).toEqual([])
  })
})
