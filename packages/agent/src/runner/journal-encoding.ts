import { crc32 } from 'node:zlib'
import { type JournalRecord, parseJournalRecord, JOURNAL_RECORD_TYPES } from '../core/journal-record.ts'

const HEADER_BYTES = 8
const MIN_RECORD_BYTES = 3
/** The max size of a record, excluding its header. */
const MAX_RECORD_BYTES = 1_048_576

/** One record as it is on disk: length of the rest (u32 BE), crc32 of the rest (u32 BE), type (u8), JSON. */
export const encodeRecord = (record: JournalRecord): Buffer => {
  const { type, ...body } = record
  const rest = Buffer.concat([
    Buffer.from([JOURNAL_RECORD_TYPES.indexOf(type)]),
    Buffer.from(JSON.stringify(body), 'utf8'),
  ])
  const head = Buffer.alloc(HEADER_BYTES)
  head.writeUInt32BE(rest.length, 0)
  head.writeUInt32BE(crc32(rest), 4)
  return Buffer.concat([head, rest])
}

type RawRecord = { readonly rest: Buffer; readonly next: number }

const validRecordAt = (bytes: Buffer, at: number): RawRecord | null => {
  if (at + HEADER_BYTES > bytes.length) return null
  const length = bytes.readUInt32BE(at)
  const next = at + HEADER_BYTES + length
  if (length < MIN_RECORD_BYTES || length > MAX_RECORD_BYTES || next > bytes.length) return null
  const rest = bytes.subarray(at + HEADER_BYTES, next)
  return crc32(rest) === bytes.readUInt32BE(at + 4) ? { rest, next } : null
}

/** True if a valid record starts after `from`. The damage before it is then corruption, not a torn write. */
const hasRecordAfter = (bytes: Buffer, from: number): boolean => {
  for (let at = from; at + HEADER_BYTES + MIN_RECORD_BYTES <= bytes.length; at += 1)
    if (validRecordAt(bytes, at) !== null) return true
  return false
}

/**
 * A journal's records and the offset at which the last valid one ends. `corrupt` is set if there is damage in
 * the middle.
 */
export type DecodedJournal = {
  readonly records: readonly JournalRecord[]
  readonly end: number
  readonly corrupt: string | null
}

const parseBody = (rest: Buffer): JournalRecord | null => {
  try {
    return parseJournalRecord(rest[0] ?? 0, JSON.parse(rest.toString('utf8', 1)))
  } catch {
    return null
  }
}

/** Decodes all records. A torn write at the end is ignored, because it was never acknowledged. */
export const decodeRecords = (bytes: Buffer): DecodedJournal => {
  const records: JournalRecord[] = []
  let at = 0
  while (at < bytes.length) {
    const found = validRecordAt(bytes, at)
    if (found === null) {
      const corrupt = hasRecordAfter(bytes, at + 1) ? `broken record at byte ${String(at)}` : null
      return { records, end: at, corrupt }
    }
    const record = parseBody(found.rest)
    if (record === null) return { records, end: at, corrupt: `unknown record at byte ${String(at)}` }
    records.push(record)
    at = found.next
  }
  return { records, end: at, corrupt: null }
}
