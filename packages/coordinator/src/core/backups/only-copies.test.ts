import type { SnapshotFact } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { findOnlyCopies, type LeavingSnapshots } from './only-copies.ts'

const snapshot = (name: string, at: number, more: object = {}): SnapshotFact =>
  ({
    name,
    cluster: 'home',
    incarnation: 1,
    datastore: 'etcd',
    at,
    sha256: `${name} ${String(at)}`,
    grade: 'consistent',
    opens: true,
    ...more,
  }) as SnapshotFact
const OLD = snapshot('old', 1)
const NEW = snapshot('new', 5)
const MANUAL = snapshot('manual-a', 2)
const goesOn = (snapshots: SnapshotFact[], incarnation = 1) => ({ remaining: { incarnation, snapshots } })

describe('the snapshots that stay on an uninstalled server', () => {
  it.each<[string, Partial<LeavingSnapshots>, string[]]>([
    ['the newest, if there is no backup', {}, ['new']],
    ["the newest, if a deleted cluster's backup is older", { proved: [OLD] }, ['new']],
    ['none, if the newest has a backup', { proved: [NEW] }, []],
    ["none, if another server's of the same time has a backup", { proved: [snapshot('new', 4)] }, []],
    ['none, if the cluster goes on with a backup', { proved: [OLD], ...goesOn([]) }, []],
    ['none, if the cluster goes on with a snapshot', goesOn([OLD]), []],
    ['the newest, if the cluster goes on with neither', goesOn([]), ['new']],
    [
      'the newest, if the cluster goes on with a backup from SQLite',
      { proved: [snapshot('old', 1, { datastore: 'sqlite' })], ...goesOn([]) },
      ['new'],
    ],
    [
      'the newest, if a restore has dropped its writes',
      { proved: [OLD, snapshot('restored-2', 9, { incarnation: 2 })], ...goesOn([], 2) },
      ['new'],
    ],
    ['a manual one without its own backup', { onHost: [MANUAL, NEW], proved: [NEW] }, ['manual-a']],
    ['no manual one with a backup', { onHost: [MANUAL, NEW], proved: [MANUAL, NEW] }, []],
    ['one of an earlier cluster', { onHost: [{ ...OLD, opens: false }], proved: [NEW] }, ['old']],
  ])('%s', (_, input, kept) => {
    const leaving = { cluster: 'home', onHost: [OLD, NEW], proved: [], remaining: null, ...input }
    expect(findOnlyCopies(leaving)).toEqual(kept)
  })
})
