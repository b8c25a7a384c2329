// Reads etcd's write-ahead log. A segment file is a series of frames: a 64-bit length, a protobuf record, and
// padding to 8 bytes. Each record carries the running CRC-32C of the data of all records up to it.
import { compareRaftPositions, type RaftPosition } from '@drover/protocol'
import { decodeVarint } from '../protobuf.ts'

const RECORD_TYPES = { entry: 2, state: 3, crc: 4, snapshot: 5 } as const
const LENGTH_BYTES = 8

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f6_3b78 : 0)
  return crc
})

const crc32c = (previous: number, data: Uint8Array): number => {
  let crc = ~previous
  for (let at = 0; at < data.length; at += 1)
    crc = (crc >>> 8) ^ (CRC_TABLE[(crc ^ (data[at] ?? 0)) & 0xff] ?? 0)
  return ~crc >>> 0
}

/** A protobuf message's integers by field number, and its last field of bytes. */
type Fields = { readonly numbers: readonly (number | undefined)[]; readonly data: Uint8Array }

const decodeFields = (bytes: Uint8Array): Fields => {
  const numbers: number[] = []
  let data = bytes.subarray(0, 0)
  let at = 0
  while (at < bytes.length) {
    const { value: key, end: afterKey } = decodeVarint(bytes, at)
    const { value, end } = decodeVarint(bytes, afterKey)
    at = end
    if (key % 8 === 2) {
      data = bytes.subarray(at, at + value)
      at += value
    } else if (key < 64) numbers[key >> 3] = value
  }
  return { numbers, data }
}

const encodeVarint = (value: number): readonly number[] =>
  value < 0x80 ? [value] : [(value % 128) | 0x80, ...encodeVarint(Math.floor(value / 128))]

const encodeField = (field: number, value: number): readonly number[] => [field << 3, ...encodeVarint(value)]

const paddingOf = (bytes: number): number => -bytes & 7

export type WalSegment = {
  /** Where the log ends. Null if the segment has neither an entry nor a snapshot. */
  readonly position: RaftPosition | null
  /** If the segment has no entry, an earlier segment may end at a later position than this segment's snapshot. */
  readonly hasEntry: boolean
  /** The member's current term, which may be later than that of its last entry. */
  readonly term: number
  /** The length and the CRC of the intact records. */
  readonly bytes: number
  readonly crc: number
}

type WalRecord = {
  readonly type: number
  readonly data: Uint8Array
  readonly crc: number
  readonly end: number
}

const SECTOR_BYTES = 512

const damageAt = (start: number): Error =>
  new Error(`etcd's log is damaged at byte ${String(start)} of a segment`)

/**
 * Throws unless a bad record is a torn write. A torn record contains an all-zero sector, or is followed only
 * by zeros. Any other bad record means that the log is damaged.
 */
const requireTornWrite = (segment: Uint8Array, start: number, end: number): void => {
  const isZero = (from: number, to?: number): boolean =>
    segment.subarray(from, to).every((byte) => byte === 0)
  for (let from = start; from < end; from += SECTOR_BYTES - (from % SECTOR_BYTES))
    if (isZero(from, Math.min(end, from + SECTOR_BYTES - (from % SECTOR_BYTES)))) return
  if (!isZero(end)) throw damageAt(start)
}

/** Returns a record's length according to its own fields, or null if no record with data starts here. */
const ownLengthOf = (segment: Uint8Array, start: number): number | null => {
  if (segment[start] !== 1 << 3 || segment[start + 1] === RECORD_TYPES.crc || segment[start + 2] !== 2 << 3)
    return null
  const { end: dataKey } = decodeVarint(segment, start + 3)
  const { value, end } = decodeVarint(segment, dataKey + 1)
  return segment[dataKey] === ((3 << 3) | 2) && value > 0 ? end + value - start : null
}

/**
 * Throws if a frame follows the place where the log seems to end. A disk that reordered the sectors of a torn
 * write leaves the same picture, but so does the loss of acknowledged writes.
 */
const requireNoLaterFrame = (segment: Uint8Array, view: DataView, start: number): void => {
  for (let at = start; at + LENGTH_BYTES <= segment.length; at += LENGTH_BYTES) {
    const length = view.getUint32(at, true)
    if (length > 0 && ownLengthOf(segment, at + LENGTH_BYTES) === length) throw damageAt(start)
  }
}

const decodeRecord = (bytes: Uint8Array, running: number): Omit<WalRecord, 'end'> | null => {
  const { numbers, data } = decodeFields(bytes)
  const [, type = 0, crc = 0] = numbers
  return type === RECORD_TYPES.crc || crc32c(running, data) === crc ? { type, data, crc } : null
}

/**
 * Yields a segment's records up to the preallocated zeros, or up to a write torn by a power cut. etcd never
 * acknowledged a torn write.
 */
function* intactRecords(segment: Uint8Array): Generator<WalRecord> {
  const view = new DataView(segment.buffer, segment.byteOffset, segment.length)
  let at = 0
  let running = 0
  while (at + LENGTH_BYTES <= segment.length) {
    const length = view.getUint32(at, true)
    const start = at + LENGTH_BYTES
    // No CRC covers a frame's length, so the record's own fields have to confirm it.
    const own = ownLengthOf(segment, start) ?? length
    const record = own === 0 ? null : decodeRecord(segment.subarray(start, start + own), running)
    if (record !== null && own !== length) throw damageAt(start)
    at = start + length + paddingOf(length)
    if (record === null || at > segment.length) {
      requireNoLaterFrame(segment, view, start)
      return length === 0 ? undefined : requireTornWrite(segment, start, at)
    }
    running = record.crc
    yield { ...record, end: at }
  }
}

const positionIn = ({ type, data }: WalRecord): RaftPosition => {
  const [, first = 0, term = 0, third = 0] = decodeFields(data).numbers
  return { term, index: type === RECORD_TYPES.entry ? third : first }
}

const stateIn = (record: WalRecord | undefined): { readonly term: number; readonly commit: number } => {
  const [, term = 0, , commit = 0] = record === undefined ? [] : decodeFields(record.data).numbers
  return { term, commit }
}

/**
 * Parses a segment and finds where the log ends. That is normally at the last entry written, because an entry
 * replaces earlier entries with the same or a higher index. A later snapshot from the leader ends the log
 * instead, once the member has recorded the snapshot as committed.
 */
export const parseWalSegment = (segment: Uint8Array): WalSegment => {
  const lastOfType = new Map<number, WalRecord>()
  let last = { end: 0, crc: 0 }
  for (const record of intactRecords(segment)) {
    lastOfType.set(record.type, record)
    last = record
  }
  const { term, commit } = stateIn(lastOfType.get(RECORD_TYPES.state))
  const [entry, snapshot] = [RECORD_TYPES.entry, RECORD_TYPES.snapshot].map((type) => lastOfType.get(type))
  const positions = [
    ...(entry === undefined ? [] : [positionIn(entry)]),
    ...(snapshot === undefined ? [] : [positionIn(snapshot)].filter(({ index }) => index <= commit)),
  ]
  return {
    position: positions.toSorted(compareRaftPositions).at(-1) ?? null,
    hasEntry: entry !== undefined,
    term,
    bytes: last.end,
    crc: last.crc,
  }
}

/**
 * Returns the frame that marks a log as committed up to its end, to follow the last segment's intact records.
 * A member learns late what is committed, and `--force-new-cluster` drops the rest.
 */
export const encodeCommitFrame = (last: WalSegment, end: RaftPosition): Uint8Array => {
  const state = Uint8Array.from([
    ...encodeField(1, Math.max(last.term, end.term)),
    ...encodeField(3, end.index),
  ])
  const record = [
    ...encodeField(1, RECORD_TYPES.state),
    ...encodeField(2, crc32c(last.crc, state)),
    (3 << 3) | 2,
    state.length,
    ...state,
  ]
  const padding = paddingOf(record.length)
  const frame = new Uint8Array(LENGTH_BYTES + record.length + padding)
  frame[0] = record.length
  frame[LENGTH_BYTES - 1] = padding === 0 ? 0 : 0x80 | padding
  frame.set(record, LENGTH_BYTES)
  return frame
}
