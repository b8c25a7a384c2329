import { type Snapshot, SnapshotSchema } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { parseSnapshotMeta, renderSnapshotMeta } from './meta.ts'

/** A meta.json written before etcd snapshots were supported. */
const OLD =
  '{"name":"manual-a","cluster":"home","incarnation":1,"datastore":"sqlite","at":7,"bytes":4096,"sha256":"' +
  'a'.repeat(64) +
  '","grade":"consistent","objects":12,"version":"v1.36.2+k3s1","token":"0123456789ab"}\n'
const SQLITE = SnapshotSchema.parse(JSON.parse(OLD))
const ETCD: Snapshot = {
  ...SQLITE,
  datastore: 'etcd',
  etcd: {
    member: '18446744073709551615',
    revision: { before: 640, after: 645 },
    leader: { before: '8245645759233721186', after: null },
    members: ['one-56d8ffb8', 'two-f4edddc2'],
  },
}

describe('snapshot meta.json', () => {
  it("a SQLite snapshot's meta.json in the oldest format is parsed and written back unchanged", () => {
    expect(parseSnapshotMeta(OLD)).toEqual(SQLITE)
    expect(renderSnapshotMeta(SQLITE)).toBe(OLD)
  })

  it("a snapshot's meta.json preserves 64-bit etcd member IDs exactly", () => {
    expect(parseSnapshotMeta(renderSnapshotMeta(ETCD))).toEqual(ETCD)
  })

  it.each<[string, object]>([
    ['another datastore', { datastore: 'mysql' }],
    ['an id that is a number', { etcd: { ...ETCD.etcd, member: 8_176_878 } }],
    ['no revision', { etcd: { ...ETCD.etcd, revision: null } }],
    ['more members than there are', { etcd: { ...ETCD.etcd, members: Array.from({ length: 17 }, String) } }],
    ['an unknown field', { place: 'etcd' }],
  ])('rejects snapshot metadata with %s', (_what, change) => {
    expect(parseSnapshotMeta(JSON.stringify({ ...ETCD, ...change }))).toBeNull()
  })
})
