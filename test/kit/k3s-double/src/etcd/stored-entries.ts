import { createHash } from 'node:crypto'
import { readBucket } from './bolt.ts'
import { readVarint } from './varint.ts'

/** A key and its latest value in an etcd snapshot. */
export type StoredEntry = { readonly key: string; readonly value: string }

const WIRE_TYPE_BYTES = 2

/** Returns the length-delimited fields of a protobuf message by field number, skipping numeric fields. */
function byteFields(bytes: Buffer): Map<number, Buffer> {
  const found = new Map<number, Buffer>()
  for (let at = 0; at < bytes.length;) {
    const tag = readVarint(bytes, at)
    const next = readVarint(bytes, tag.end)
    if ((tag.value & 7) === WIRE_TYPE_BYTES)
      found.set(tag.value >> 3, bytes.subarray(next.end, next.end + next.value))
    at = (tag.value & 7) === WIRE_TYPE_BYTES ? next.end + next.value : next.end
  }
  return found
}

const CHECKSUM_BYTES = 32

/**
 * Verifies a snapshot's trailing SHA-256 and returns the database without it.
 *
 * @throws Error with etcd's message if the checksum is missing or wrong
 */
export function verifySnapshot(bytes: Buffer): Buffer {
  if (bytes.length % 512 !== CHECKSUM_BYTES)
    throw new Error('snapshot missing hash but --skip-hash-check=false')
  const database = bytes.subarray(0, -CHECKSUM_BYTES)
  const sum = bytes.subarray(-CHECKSUM_BYTES)
  const got = createHash('sha256').update(database).digest()
  if (!got.equals(sum))
    throw new Error(`expected sha256 [${[...sum].join(' ')}], got [${[...got].join(' ')}]`)
  return database
}

/**
 * Returns the latest value of each key that still exists. Revisions are stored in order, and a deletion has a
 * `t` after its revision.
 */
export function readStoredEntries(database: Buffer): StoredEntry[] {
  const newest = new Map<string, string | undefined>()
  for (const { key: revision, value } of readBucket(database, 'key')) {
    const fields = byteFields(value)
    newest.set(
      fields.get(1)?.toString() ?? '',
      revision.at(-1) === 0x74 && revision.length > 17 ? undefined : (fields.get(5)?.toString() ?? ''),
    )
  }
  return [...newest].flatMap(([key, value]) => (value === undefined ? [] : [{ key, value }]))
}
