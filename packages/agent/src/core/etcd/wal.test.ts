import { walEntry, walSegment, walSnapshot, walState } from '@drover/test/kit/fake-host/etcd-log.ts'
import { expect, it } from 'vitest'
import { encodeCommitFrame, parseWalSegment } from './wal.ts'

it.each([
  [
    'its last entry, committed or not',
    [walEntry(1, 1), walState(1, 1), walEntry(1, 2)],
    { term: 1, index: 2 },
  ],
  [
    "a new leader's entry that replaces later ones",
    [walEntry(1, 1), walEntry(1, 2), walEntry(1, 3), walEntry(2, 2)],
    { term: 2, index: 2 },
  ],
  ["the leader's snapshot", [walEntry(1, 1), walSnapshot(3, 90), walState(3, 90)], { term: 3, index: 90 }],
  [
    'its entry, if a snapshot was not committed',
    [walEntry(1, 1), walState(1, 1), walSnapshot(3, 90)],
    { term: 1, index: 1 },
  ],
  [
    'its entry, after its own older snapshot',
    [walEntry(1, 9), walState(1, 8), walSnapshot(1, 5)],
    { term: 1, index: 9 },
  ],
  ['nothing, if it has just been begun', [walState(4, 7)], null],
])('a segment ends at %s', (_what, records, position) => {
  expect(
    parseWalSegment(Uint8Array.from([...walSegment(...records), ...new Uint8Array(512)])).position,
  ).toEqual(position)
})

it('a write that is torn at any byte is ignored', () => {
  const intact = walSegment(walEntry(1, 1))
  const full = walSegment(walEntry(1, 1), walEntry(1, 2))
  for (let length = intact.length; length <= full.findLastIndex((byte) => byte !== 0); length += 1)
    for (const torn of [full.slice(0, length), full.slice().fill(0, length)])
      expect(parseWalSegment(torn)).toMatchObject({ position: { index: 1 }, bytes: intact.length })
})

it("the commit frame continues the checksum, and keeps the member's later term", () => {
  const records = [walEntry(1, 1), walEntry(1, 2), walState(5, 1)]
  const segment = walSegment(...records)
  const frame = encodeCommitFrame(parseWalSegment(segment), { term: 1, index: 2 })
  expect(Uint8Array.from([...segment, ...frame])).toEqual(walSegment(...records, walState(5, 2)))
})

it('a damaged record with others after it is an error, and not the end of the log', () => {
  const segment = walSegment(walEntry(1, 1), walEntry(1, 2), walEntry(1, 3))
  segment[walSegment(walEntry(1, 1)).length + 22] ^= 1
  expect(() => parseWalSegment(segment)).toThrow("etcd's log is damaged")
})

const ENTRIES = Array.from({ length: 100 }, (_, at) => walEntry(2, at + 1))
const preallocatedLog = (): Uint8Array =>
  Uint8Array.from([...walSegment(...ENTRIES), ...new Uint8Array(4096)])

it.each([0, 10, 98, 99])('no wrong bit in the length of record %i shortens the log silently', (record) => {
  const log = preallocatedLog()
  const frame = walSegment(...ENTRIES.slice(0, record)).length
  for (let bit = 0; bit < 32; bit += 1) {
    const damaged = log.slice()
    damaged[frame + (bit >> 3)] ^= 1 << (bit & 7)
    expect(() => parseWalSegment(damaged), `bit ${String(bit)}`).toThrow("etcd's log is damaged")
  }
})

it.each([0, 512, 1024, 2560])('a sector of zeros at byte %i is an error if records follow it', (at) =>
  expect(() => parseWalSegment(preallocatedLog().fill(0, at, at + 512))).toThrow("etcd's log is damaged"),
)
