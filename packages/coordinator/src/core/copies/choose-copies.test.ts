import { type HostId, HostIdSchema, type SnapshotFact, STEPS } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import {
  type CopyInput,
  type HeldSnapshot,
  type KnownCopy,
  mayTry,
  missingCopies,
  spareCopies,
} from './choose-copies.ts'

const [HOST, OTHER, THIRD] = ['a', 'b', 'c'].map((letter) =>
  HostIdSchema.parse(`h-${letter.repeat(16)}`),
) as [HostId, HostId, HostId]
const NOW = 1000
const fact = (name: string, at: number, more: Partial<SnapshotFact> = {}): SnapshotFact => ({
  ...STEPS['snapshot.copy'].example.snapshot,
  name,
  at,
  sha256: `${at.toString(16)}`.padStart(64, '0'),
  opens: true,
  ...more,
})
const on = (...all: readonly SnapshotFact[]): readonly HeldSnapshot[] =>
  all.map((snapshot) => ({ host: HOST, snapshot }))
const isAsked = (name: string): boolean => name.startsWith('manual-')
/** Builds backups that one host uploaded and that no other host reported. */
const by = (from: HostId | null, ...all: readonly SnapshotFact[]): readonly KnownCopy[] =>
  all.map(({ opens: _opens, ...snapshot }) => ({
    snapshot,
    since: NOW,
    from,
    word: isAsked(snapshot.name) ? 'asked' : 'alone',
  }))
type About = Partial<Omit<CopyInput, 'copies'>> & { readonly copies?: readonly SnapshotFact[] }
const input = ({ copies = [], ...about }: About): CopyInput => ({
  cluster: 'home',
  now: NOW,
  keep: 2,
  held: [],
  copies: by(HOST, ...copies),
  asked: new Set((about.held ?? []).map(({ snapshot }) => snapshot.name).filter(isAsked)),
  failed: () => 0,
  clockOf: () => NOW,
  ...about,
})
const missing = (about: About): string[] => missingCopies(input(about)).map(({ snapshot }) => snapshot.name)
const spare = (about: About): string[] => spareCopies(input(about)).map(({ snapshot }) => snapshot.name)

const A = fact('snapshot-1', 1)
const B = fact('snapshot-2', 2)
const C = fact('snapshot-3', 3)
const ASKED = fact('manual-a', 0)

describe('snapshotsToBackUp', () => {
  it('returns the newest snapshots within retention and all requested ones, newest first', () => {
    expect(missing({ held: on(A, B, C, ASKED) })).toEqual(['snapshot-3', 'snapshot-2', 'manual-a'])
  })

  it('skips snapshots that are already backed up', () => {
    expect(missing({ held: on(A, B, C, ASKED), copies: [C, ASKED] })).toEqual(['snapshot-2'])
    expect(missing({ held: on(B, C), copies: [B, C] })).toEqual([])
  })

  it('skips snapshots whose backups would be pruned immediately', () => {
    expect(missing({ held: on(A), copies: [B, C] })).toEqual([])
  })

  it.each<[string, Partial<SnapshotFact>]>([
    ['degraded', { grade: 'degraded' }],
    ['under another token', { opens: false }],
    ['of another cluster', { cluster: 'other' as SnapshotFact['cluster'] }],
  ])('skips snapshots that are %s', (_what, more) => {
    expect(missing({ held: on(fact('snapshot-9', 9, more)) })).toEqual([])
  })

  it('replaces a backup with a newer snapshot of the same name, but not with an older one', () => {
    const again = fact('restored-2', 5, { sha256: 'b'.repeat(64) })
    const before = fact('restored-2', 4)
    expect(missing({ held: on(again), copies: [before] })).toEqual(['restored-2'])
    expect(missing({ held: on(before), copies: [again] })).toEqual([])
  })
})

describe('backups of an etcd cluster', () => {
  const taken = (at: number, sha256: string, more: Partial<SnapshotFact> = {}): SnapshotFact =>
    fact('snapshot-4', at, { datastore: 'etcd', sha256: sha256.repeat(64), ...more })
  const [ONE, TWO, THREE] = [taken(4, 'a'), taken(5, 'b'), taken(6, 'c')]

  it('backs up only one of the snapshots that the servers took for the same time', () => {
    expect(
      missingCopies(input({ held: on(ONE, TWO, THREE) })).map(({ snapshot }) => snapshot.sha256),
    ).toEqual([THREE.sha256])
    for (const copy of [ONE, TWO, THREE])
      expect(missing({ held: on(ONE, TWO, THREE), copies: [copy] })).toEqual([])
    expect(spare({ held: on(TWO), copies: [ONE] })).toEqual([])
  })

  it('backs up the same name again for another incarnation or token', () => {
    expect(missing({ held: on(taken(7, 'd', { incarnation: 2 })), copies: [ONE] })).toEqual(['snapshot-4'])
    expect(missing({ held: on(taken(7, 'd', { token: 'ffffffffffff' })), copies: [ONE] })).toEqual([
      'snapshot-4',
    ])
  })

  it("uses one server's good snapshot when another server's is degraded", () => {
    const bad = taken(9, 'e', { grade: 'degraded' })
    expect(missingCopies(input({ held: on(bad, ONE) })).map(({ snapshot }) => snapshot.sha256)).toEqual([
      ONE.sha256,
    ])
  })
})

describe('backupsToPrune', () => {
  it('prunes backups superseded by newer backups, but not by snapshots still to be backed up', () => {
    expect(spare({ copies: [A, B, C] })).toEqual(['snapshot-1'])
    expect(spare({ held: on(C, fact('snapshot-4', 4)), copies: [A, B] })).toEqual([])
    expect(spare({ copies: [A, B] })).toEqual([])
  })

  it('never prunes a requested backup, or prunes because of a degraded snapshot', () => {
    expect(spare({ copies: [ASKED, A, B] })).toEqual([])
    expect(spare({ held: on(fact('snapshot-9', 9, { grade: 'degraded' })), copies: [A, B] })).toEqual([])
  })
})

describe('damaged backups', () => {
  const damaged = (...all: readonly SnapshotFact[]): readonly KnownCopy[] =>
    by(HOST, ...all).map((copy) => ({ ...copy, damage: 'truncated' }))

  it('backs the snapshot up again when a server still has it', () => {
    const copies = [...by(HOST, A), ...damaged(B)]
    expect(missingCopies({ ...input({ held: on(A, B) }), copies })).toEqual(on(B))
  })

  it('never lets a damaged backup supersede an intact one, and prunes it like any other', () => {
    expect(spareCopies({ ...input({}), copies: [...by(HOST, A), ...damaged(B, C)] })).toEqual([])
    expect(spareCopies({ ...input({}), copies: [...damaged(A), ...by(HOST, B, C)] })).toEqual(damaged(A))
  })
})

describe('snapshots that are dated in the future', () => {
  const MONTH = 30 * 86_400_000
  const FUTURE = [1, 2, 3].map((number) => fact(`future-${String(number)}`, MONTH + number))
  const names = (all: readonly KnownCopy[]): string[] => all.map(({ snapshot }) => snapshot.name)

  it("backs up future-dated snapshots while the server's clock is ahead, but not after it is corrected", () => {
    const about = { held: on(...FUTURE), copies: [A] }
    expect(missing({ ...about, clockOf: () => MONTH + 3 })).toEqual(['future-3', 'future-2'])
    expect(missing(about)).toEqual([])
  })

  it('backs up future-dated snapshots when there is no other backup', () => {
    expect(missing({ held: on(...FUTURE) })).toEqual(['future-3', 'future-2'])
  })

  it('lets future-dated backups supersede only each other, even after their date has passed', () => {
    for (const now of [NOW, 2 * MONTH])
      expect(spare({ copies: [A, B, ...FUTURE], now })).toEqual(['future-1'])
    expect(missing({ held: on(C), copies: [A, ...FUTURE] })).toEqual(['snapshot-3'])
  })

  it('prunes a future-dated backup once enough backups have arrived after it', () => {
    const later = by(HOST, A, B).map((copy) => ({ ...copy, since: NOW + 1 }))
    const copies = [...by(HOST, ...FUTURE.slice(2)), ...later]
    expect(names(spareCopies({ ...input({}), copies }))).toEqual(['future-3'])
  })
})

describe('a server that reports fake snapshots', () => {
  const GOOD = [1, 2].map((at) => fact(`snapshot-${String(at)}`, at))
  const FAKES = [11, 12, 13].map((at) => fact(`snapshot-${String(at)}`, at))
  const held = FAKES.map((snapshot) => ({ host: OTHER, snapshot }))

  it("doesn't prune another host's backups, or back up more fakes than retention keeps", () => {
    const all = { ...input({ held }), copies: by(HOST, ...GOOD) }
    expect(missingCopies(all).map(({ snapshot }) => snapshot.name)).toEqual(['snapshot-13', 'snapshot-12'])
    const after = { ...all, copies: [...all.copies, ...by(OTHER, ...FAKES)] }
    expect(spareCopies(after).map(({ snapshot }) => snapshot.name)).toEqual(['snapshot-11'])
  })

  it('still backs up the snapshots of a third host', () => {
    const third = fact('snapshot-5', 5)
    const copies = [...by(HOST, ...GOOD), ...by(OTHER, ...FAKES)]
    expect(missingCopies({ ...input({}), copies, held: [{ host: THIRD, snapshot: third }] })).toHaveLength(1)
  })

  it("doesn't let a fake replace a backup by name, or avoid retention by using a manual name", () => {
    const again = { ...GOOD[0], at: 20, sha256: 'f'.repeat(64) } as SnapshotFact
    const copies = by(HOST, ...GOOD)
    expect(missingCopies({ ...input({}), copies, held: [{ host: OTHER, snapshot: again }] })).toEqual([])
    const manual = [21, 22, 23].map((at) => ({ host: OTHER, snapshot: fact(`manual-${String(at)}`, at) }))
    expect(missingCopies({ ...input({ held: manual }), asked: new Set() })).toHaveLength(2)
  })

  it('prunes old backups after 30 days even if all newer ones come from one host', () => {
    const copies = [...by(HOST, ...GOOD), ...by(OTHER, ...FAKES.slice(1))]
    const after = (now: number): number => spareCopies({ ...input({ now }), copies }).length
    expect([after(NOW), after(NOW + 30 * 86_400_000)]).toEqual([0, 2])
  })
})

it('rotates uploads among the servers, and skips a server whose upload failed', () => {
  const one = { host: HOST, snapshot: fact('snapshot-9', 9, { datastore: 'etcd' }) }
  const two = { host: OTHER, snapshot: { ...one.snapshot, sha256: 'b'.repeat(64) } }
  const from = (about: Partial<CopyInput>): readonly HostId[] =>
    missingCopies({ ...input({}), held: [one, two], ...about }).map(({ host }) => host)
  expect(from({ copies: by(HOST, A) })).toEqual([OTHER])
  expect(from({ copies: by(OTHER, A) })).toEqual([HOST])
  expect(from({ copies: by(HOST, A), failed: ({ host }) => Number(host === OTHER) })).toEqual([HOST])
})

it('retries a failed backup after 1, 5 and 15 minutes, then every hour', () => {
  const from = (failed: number): number =>
    [59_999, 60_000, 300_000, 900_000, 3_600_000].find((now) => mayTry({ failed, at: 0 }, now)) ?? -1
  expect([mayTry(undefined, 0), from(1), from(2), from(3), from(4), from(50)]).toEqual([
    true,
    60_000,
    300_000,
    900_000,
    3_600_000,
    3_600_000,
  ])
})
