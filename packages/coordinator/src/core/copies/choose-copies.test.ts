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

describe('copies that are missing', () => {
  it('are the newest that stay and all that somebody asked for, newest first', () => {
    expect(missing({ held: on(A, B, C, ASKED) })).toEqual(['snapshot-3', 'snapshot-2', 'manual-a'])
  })

  it('are none that are here', () => {
    expect(missing({ held: on(A, B, C, ASKED), copies: [C, ASKED] })).toEqual(['snapshot-2'])
    expect(missing({ held: on(B, C), copies: [B, C] })).toEqual([])
  })

  it('are none that newer copies would take the place of at once', () => {
    expect(missing({ held: on(A), copies: [B, C] })).toEqual([])
  })

  it.each<[string, Partial<SnapshotFact>]>([
    ['degraded', { grade: 'degraded' }],
    ['under another token', { opens: false }],
    ['of another cluster', { cluster: 'other' as SnapshotFact['cluster'] }],
  ])('are none that are %s', (_what, more) => {
    expect(missing({ held: on(fact('snapshot-9', 9, more)) })).toEqual([])
  })

  it('name a newer one of a name anew, and an older one not', () => {
    const again = fact('restored-2', 5, { sha256: 'b'.repeat(64) })
    const before = fact('restored-2', 4)
    expect(missing({ held: on(again), copies: [before] })).toEqual(['restored-2'])
    expect(missing({ held: on(before), copies: [again] })).toEqual([])
  })
})

describe('copies of a cluster on etcd', () => {
  const taken = (at: number, sha256: string, more: Partial<SnapshotFact> = {}): SnapshotFact =>
    fact('snapshot-4', at, { datastore: 'etcd', sha256: sha256.repeat(64), ...more })
  const [ONE, TWO, THREE] = [taken(4, 'a'), taken(5, 'b'), taken(6, 'c')]

  it('are one of those that the servers took for the same time', () => {
    expect(
      missingCopies(input({ held: on(ONE, TWO, THREE) })).map(({ snapshot }) => snapshot.sha256),
    ).toEqual([THREE.sha256])
    for (const copy of [ONE, TWO, THREE])
      expect(missing({ held: on(ONE, TWO, THREE), copies: [copy] })).toEqual([])
    expect(spare({ held: on(TWO), copies: [ONE] })).toEqual([])
  })

  it('are taken anew of another life of the cluster, or under another token', () => {
    expect(missing({ held: on(taken(7, 'd', { incarnation: 2 })), copies: [ONE] })).toEqual(['snapshot-4'])
    expect(missing({ held: on(taken(7, 'd', { token: 'ffffffffffff' })), copies: [ONE] })).toEqual([
      'snapshot-4',
    ])
  })

  it('are taken of a server that has a good one where that of another is degraded', () => {
    const bad = taken(9, 'e', { grade: 'degraded' })
    expect(missingCopies(input({ held: on(bad, ONE) })).map(({ snapshot }) => snapshot.sha256)).toEqual([
      ONE.sha256,
    ])
  })
})

describe('copies that are spare', () => {
  it('are those that newer copies have taken the place of, not what is still to come', () => {
    expect(spare({ copies: [A, B, C] })).toEqual(['snapshot-1'])
    expect(spare({ held: on(C, fact('snapshot-4', 4)), copies: [A, B] })).toEqual([])
    expect(spare({ copies: [A, B] })).toEqual([])
  })

  it('are none that somebody asked for, and none for a bad one', () => {
    expect(spare({ copies: [ASKED, A, B] })).toEqual([])
    expect(spare({ held: on(fact('snapshot-9', 9, { grade: 'degraded' })), copies: [A, B] })).toEqual([])
  })
})

describe('copies that are damaged', () => {
  const damaged = (...all: readonly SnapshotFact[]): readonly KnownCopy[] =>
    by(HOST, ...all).map((copy) => ({ ...copy, damage: 'truncated' }))

  it('are made again where a server has the snapshot', () => {
    const copies = [...by(HOST, A), ...damaged(B)]
    expect(missingCopies({ ...input({ held: on(A, B) }), copies })).toEqual(on(B))
  })

  it('replace no intact copy, and are pruned like any other', () => {
    expect(spareCopies({ ...input({}), copies: [...by(HOST, A), ...damaged(B, C)] })).toEqual([])
    expect(spareCopies({ ...input({}), copies: [...damaged(A), ...by(HOST, B, C)] })).toEqual(damaged(A))
  })
})

describe('snapshots that are dated in the future', () => {
  const MONTH = 30 * 86_400_000
  const FUTURE = [1, 2, 3].map((number) => fact(`future-${String(number)}`, MONTH + number))
  const names = (all: readonly KnownCopy[]): string[] => all.map(({ snapshot }) => snapshot.name)

  it("are copied while their server's clock is still ahead, but not after it was corrected", () => {
    const about = { held: on(...FUTURE), copies: [A] }
    expect(missing({ ...about, clockOf: () => MONTH + 3 })).toEqual(['future-3', 'future-2'])
    expect(missing(about)).toEqual([])
  })

  it('are copied where there is no other backup', () => {
    expect(missing({ held: on(...FUTURE) })).toEqual(['future-3', 'future-2'])
  })

  it('push out only each other, also once their date has come', () => {
    for (const now of [NOW, 2 * MONTH])
      expect(spare({ copies: [A, B, ...FUTURE], now })).toEqual(['future-1'])
    expect(missing({ held: on(C), copies: [A, ...FUTURE] })).toEqual(['snapshot-3'])
  })

  it('are replaced by the copies that arrive after them', () => {
    const later = by(HOST, A, B).map((copy) => ({ ...copy, since: NOW + 1 }))
    const copies = [...by(HOST, ...FUTURE.slice(2)), ...later]
    expect(names(spareCopies({ ...input({}), copies }))).toEqual(['future-3'])
  })
})

describe('a server that lies', () => {
  const GOOD = [1, 2].map((at) => fact(`snapshot-${String(at)}`, at))
  const FAKES = [11, 12, 13].map((at) => fact(`snapshot-${String(at)}`, at))
  const held = FAKES.map((snapshot) => ({ host: OTHER, snapshot }))

  it('displaces no copy of another, however much it tells of, and has no more copied than stay', () => {
    const all = { ...input({ held }), copies: by(HOST, ...GOOD) }
    expect(missingCopies(all).map(({ snapshot }) => snapshot.name)).toEqual(['snapshot-13', 'snapshot-12'])
    const after = { ...all, copies: [...all.copies, ...by(OTHER, ...FAKES)] }
    expect(spareCopies(after).map(({ snapshot }) => snapshot.name)).toEqual(['snapshot-11'])
  })

  it('does not keep a third from having its snapshots copied', () => {
    const third = fact('snapshot-5', 5)
    const copies = [...by(HOST, ...GOOD), ...by(OTHER, ...FAKES)]
    expect(missingCopies({ ...input({}), copies, held: [{ host: THIRD, snapshot: third }] })).toHaveLength(1)
  })

  it('takes the place of no copy of another by its name, nor keeps what nobody asked for by calling it so', () => {
    const again = { ...GOOD[0], at: 20, sha256: 'f'.repeat(64) } as SnapshotFact
    const copies = by(HOST, ...GOOD)
    expect(missingCopies({ ...input({}), copies, held: [{ host: OTHER, snapshot: again }] })).toEqual([])
    const manual = [21, 22, 23].map((at) => ({ host: OTHER, snapshot: fact(`manual-${String(at)}`, at) }))
    expect(missingCopies({ ...input({ held: manual }), asked: new Set() })).toHaveLength(2)
  })

  it('holds nothing up for good: after a month newer copies of one host are enough', () => {
    const copies = [...by(HOST, ...GOOD), ...by(OTHER, ...FAKES.slice(1))]
    const after = (now: number): number => spareCopies({ ...input({ now }), copies }).length
    expect([after(NOW), after(NOW + 30 * 86_400_000)]).toEqual([0, 2])
  })
})

it('servers take turns in bringing theirs of the same time, and one that fails is passed over', () => {
  const one = { host: HOST, snapshot: fact('snapshot-9', 9, { datastore: 'etcd' }) }
  const two = { host: OTHER, snapshot: { ...one.snapshot, sha256: 'b'.repeat(64) } }
  const from = (about: Partial<CopyInput>): readonly HostId[] =>
    missingCopies({ ...input({}), held: [one, two], ...about }).map(({ host }) => host)
  expect(from({ copies: by(HOST, A) })).toEqual([OTHER])
  expect(from({ copies: by(OTHER, A) })).toEqual([HOST])
  expect(from({ copies: by(HOST, A), failed: ({ host }) => Number(host === OTHER) })).toEqual([HOST])
})

it('a copy is tried again after 1, 5 and 15 minutes, then every hour', () => {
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
