import { type HostId, HostIdSchema, type SnapshotFact, STEPS } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import {
  type BackupSelectionInput,
  type CachedBackup,
  type HostSnapshot,
  retainedBackups,
  snapshotsToBackUp,
} from './choose-backups.ts'

const [HOST, OTHER, THIRD] = ['a', 'b', 'c'].map((letter) =>
  HostIdSchema.parse(`h-${letter.repeat(16)}`),
) as [HostId, HostId, HostId]
const NOW = 1000
const buildSnapshot = (name: string, at: number, more: Partial<SnapshotFact> = {}): SnapshotFact => ({
  ...STEPS['snapshot.copy'].example.snapshot,
  name,
  at,
  sha256: `${at.toString(16)}`.padStart(64, '0'),
  opens: true,
  ...more,
})
const onHost = (...all: readonly SnapshotFact[]): readonly HostSnapshot[] =>
  all.map((snapshot) => ({ host: HOST, snapshot }))
const isManual = (name: string): boolean => name.startsWith('manual-')
/** Builds backups that one host uploaded and that no other host reported. */
const backupsFrom = (from: HostId | null, ...all: readonly SnapshotFact[]): readonly CachedBackup[] =>
  all.map(({ opens: _opens, ...snapshot }) => ({
    snapshot,
    since: NOW,
    from,
    word: isManual(snapshot.name) ? 'asked' : 'alone',
  }))
type Overrides = Partial<Omit<BackupSelectionInput, 'backups'>> & {
  readonly backups?: readonly SnapshotFact[]
}
const input = ({ backups = [], ...overrides }: Overrides): BackupSelectionInput => ({
  cluster: 'home',
  now: NOW,
  policy: { last: 2 },
  recentDays: 0,
  held: [],
  backups: backupsFrom(HOST, ...backups),
  asked: new Set((overrides.held ?? []).map(({ snapshot }) => snapshot.name).filter(isManual)),
  failed: () => 0,
  clockOf: () => NOW,
  ...overrides,
})
const missing = (overrides: Overrides): string[] =>
  snapshotsToBackUp(input(overrides)).map(({ snapshot }) => snapshot.name)
const backupsToPrune = (all: BackupSelectionInput): readonly CachedBackup[] =>
  all.backups.filter((backup) => !retainedBackups(all.backups, all).has(backup))
const prunable = (overrides: Overrides): string[] =>
  backupsToPrune(input(overrides)).map(({ snapshot }) => snapshot.name)

const A = buildSnapshot('snapshot-1', 1)
const B = buildSnapshot('snapshot-2', 2)
const C = buildSnapshot('snapshot-3', 3)
const MANUAL = buildSnapshot('manual-a', 0)

describe('snapshotsToBackUp', () => {
  it('selects the newest snapshots within retention and all user-requested ones for backup', () => {
    expect(missing({ held: onHost(A, B, C, MANUAL) })).toEqual(['snapshot-3', 'snapshot-2', 'manual-a'])
  })

  it('skips snapshots that are already backed up', () => {
    expect(missing({ held: onHost(A, B, C, MANUAL), backups: [C, MANUAL] })).toEqual(['snapshot-2'])
    expect(missing({ held: onHost(B, C), backups: [B, C] })).toEqual([])
  })

  it('skips snapshots whose backups would be pruned immediately', () => {
    expect(missing({ held: onHost(A), backups: [B, C] })).toEqual([])
  })

  it.each<[string, Partial<SnapshotFact>]>([
    ['degraded', { grade: 'degraded' }],
    ['under another token', { opens: false }],
    ['of another cluster', { cluster: 'other' as SnapshotFact['cluster'] }],
  ])('skips snapshots that are %s', (_what, more) => {
    expect(missing({ held: onHost(buildSnapshot('snapshot-9', 9, more)) })).toEqual([])
  })

  it('replaces a backup with a newer snapshot of the same name, but not with an older one', () => {
    const again = buildSnapshot('restored-2', 5, { sha256: 'b'.repeat(64) })
    const before = buildSnapshot('restored-2', 4)
    expect(missing({ held: onHost(again), backups: [before] })).toEqual(['restored-2'])
    expect(missing({ held: onHost(before), backups: [again] })).toEqual([])
  })
})

describe('backups of an etcd cluster', () => {
  const taken = (at: number, sha256: string, more: Partial<SnapshotFact> = {}): SnapshotFact =>
    buildSnapshot('snapshot-4', at, { datastore: 'etcd', sha256: sha256.repeat(64), ...more })
  const ONE = taken(4, 'a')
  const TWO = taken(5, 'b')
  const THREE = taken(6, 'c')

  it('backs up only one of the snapshots that the servers took for the same time', () => {
    expect(
      snapshotsToBackUp(input({ held: onHost(ONE, TWO, THREE) })).map(({ snapshot }) => snapshot.sha256),
    ).toEqual([THREE.sha256])
    for (const copy of [ONE, TWO, THREE])
      expect(missing({ held: onHost(ONE, TWO, THREE), backups: [copy] })).toEqual([])
    expect(prunable({ held: onHost(TWO), backups: [ONE] })).toEqual([])
  })

  it('a snapshot name is backed up again after a cluster restore or a token change', () => {
    expect(missing({ held: onHost(taken(7, 'd', { incarnation: 2 })), backups: [ONE] })).toEqual([
      'snapshot-4',
    ])
    expect(missing({ held: onHost(taken(7, 'd', { token: 'ffffffffffff' })), backups: [ONE] })).toEqual([
      'snapshot-4',
    ])
  })

  it("uses one server's good snapshot when another server's is degraded", () => {
    const bad = taken(9, 'e', { grade: 'degraded' })
    expect(
      snapshotsToBackUp(input({ held: onHost(bad, ONE) })).map(({ snapshot }) => snapshot.sha256),
    ).toEqual([ONE.sha256])
  })
})

describe('retainedBackups', () => {
  it('prunes backups superseded by newer backups, but not by snapshots still to be backed up', () => {
    expect(prunable({ backups: [A, B, C] })).toEqual(['snapshot-1'])
    expect(prunable({ held: onHost(C, buildSnapshot('snapshot-4', 4)), backups: [A, B] })).toEqual([])
    expect(prunable({ backups: [A, B] })).toEqual([])
  })

  it('user-requested backups are never pruned, and a degraded snapshot causes no pruning', () => {
    expect(prunable({ backups: [MANUAL, A, B] })).toEqual([])
    expect(
      prunable({ held: onHost(buildSnapshot('snapshot-9', 9, { grade: 'degraded' })), backups: [A, B] }),
    ).toEqual([])
  })
})

describe('damaged backups', () => {
  const damaged = (...all: readonly SnapshotFact[]): readonly CachedBackup[] =>
    backupsFrom(HOST, ...all).map((copy) => ({ ...copy, damage: 'truncated' }))

  it('a damaged backup is uploaded again when a server still has its snapshot', () => {
    const backups = [...backupsFrom(HOST, A), ...damaged(B)]
    expect(snapshotsToBackUp({ ...input({ held: onHost(A, B) }), backups })).toEqual(onHost(B))
  })

  it('never lets a damaged backup supersede an intact one, and prunes it like any other', () => {
    expect(backupsToPrune({ ...input({}), backups: [...backupsFrom(HOST, A), ...damaged(B, C)] })).toEqual([])
    expect(backupsToPrune({ ...input({}), backups: [...damaged(A), ...backupsFrom(HOST, B, C)] })).toEqual(
      damaged(A),
    )
  })
})

describe('snapshots that are dated in the future', () => {
  const MONTH = 30 * 86_400_000
  const FUTURE = [1, 2, 3].map((number) => buildSnapshot(`future-${String(number)}`, MONTH + number))
  const names = (all: readonly CachedBackup[]): string[] => all.map(({ snapshot }) => snapshot.name)

  it("backs up future-dated snapshots while the server's clock is ahead, but not after it is corrected", () => {
    const overrides = { held: onHost(...FUTURE), backups: [A] }
    expect(missing({ ...overrides, clockOf: () => MONTH + 3 })).toEqual(['future-3', 'future-2'])
    expect(missing(overrides)).toEqual([])
  })

  it('backs up future-dated snapshots when there is no other backup', () => {
    expect(missing({ held: onHost(...FUTURE) })).toEqual(['future-3', 'future-2'])
  })

  it('future-dated backups never displace correctly dated ones, even once their date has passed', () => {
    for (const now of [NOW, 2 * MONTH])
      expect(prunable({ backups: [A, B, ...FUTURE], now })).toEqual(['future-1'])
    expect(missing({ held: onHost(C), backups: [A, ...FUTURE] })).toEqual(['snapshot-3'])
  })

  it('prunes a future-dated backup once enough backups have arrived after it', () => {
    const later = backupsFrom(HOST, A, B).map((copy) => ({ ...copy, since: NOW + 1 }))
    const backups = [...backupsFrom(HOST, ...FUTURE.slice(2)), ...later]
    expect(names(backupsToPrune({ ...input({}), backups }))).toEqual(['future-3'])
  })
})

describe('a server that reports fake snapshots', () => {
  const GOOD = [1, 2].map((at) => buildSnapshot(`snapshot-${String(at)}`, at))
  const FAKES = [11, 12, 13].map((at) => buildSnapshot(`snapshot-${String(at)}`, at))
  const held = FAKES.map((snapshot) => ({ host: OTHER, snapshot }))

  it("one server's fake snapshots neither evict other hosts' backups nor exceed the retention count", () => {
    const all = { ...input({ held }), backups: backupsFrom(HOST, ...GOOD) }
    expect(snapshotsToBackUp(all).map(({ snapshot }) => snapshot.name)).toEqual([
      'snapshot-13',
      'snapshot-12',
    ])
    const after = { ...all, backups: [...all.backups, ...backupsFrom(OTHER, ...FAKES)] }
    expect(backupsToPrune(after).map(({ snapshot }) => snapshot.name)).toEqual(['snapshot-11'])
  })

  it("a host's snapshots are still backed up after another server uploaded newer fake ones", () => {
    const third = buildSnapshot('snapshot-5', 5)
    const backups = [...backupsFrom(HOST, ...GOOD), ...backupsFrom(OTHER, ...FAKES)]
    expect(
      snapshotsToBackUp({ ...input({}), backups, held: [{ host: THIRD, snapshot: third }] }),
    ).toHaveLength(1)
  })

  it("a fake snapshot can't overwrite a same-named backup, or escape retention with a manual-* name", () => {
    const again = { ...GOOD[0], at: 20, sha256: 'f'.repeat(64) } as SnapshotFact
    const backups = backupsFrom(HOST, ...GOOD)
    expect(snapshotsToBackUp({ ...input({}), backups, held: [{ host: OTHER, snapshot: again }] })).toEqual([])
    const manual = [21, 22, 23].map((at) => ({
      host: OTHER,
      snapshot: buildSnapshot(`manual-${String(at)}`, at),
    }))
    expect(snapshotsToBackUp({ ...input({ held: manual }), asked: new Set() })).toHaveLength(2)
  })

  it('prunes old backups after 30 days even if all newer ones come from one host', () => {
    const backups = [...backupsFrom(HOST, ...GOOD), ...backupsFrom(OTHER, ...FAKES.slice(1))]
    const after = (now: number): number => backupsToPrune({ ...input({ now }), backups }).length
    expect([after(NOW), after(NOW + 30 * 86_400_000)]).toEqual([0, 2])
  })
})

it('rotates uploads among the servers, and skips a server whose upload failed', () => {
  const one = { host: HOST, snapshot: buildSnapshot('snapshot-9', 9, { datastore: 'etcd' }) }
  const two = { host: OTHER, snapshot: { ...one.snapshot, sha256: 'b'.repeat(64) } }
  const from = (overrides: Partial<BackupSelectionInput>): readonly HostId[] =>
    snapshotsToBackUp({ ...input({}), held: [one, two], ...overrides }).map(({ host }) => host)
  expect(from({ backups: backupsFrom(HOST, A) })).toEqual([OTHER])
  expect(from({ backups: backupsFrom(OTHER, A) })).toEqual([HOST])
  expect(from({ backups: backupsFrom(HOST, A), failed: ({ host }) => Number(host === OTHER) })).toEqual([
    HOST,
  ])
})
