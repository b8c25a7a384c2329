import { readFileSync } from 'node:fs'
import type { FakeK3sContext } from '../context.ts'
import { etcdFolder } from './config.ts'
import { readVarint } from './varint.ts'

/** A key and value as stored in an etcd member's database file. */
export type StoredRecord = { readonly key: string; readonly value: string }

const PREFIX = '/bootstrap/'
const KEY_BYTES = PREFIX.length + 12

/** Reads the value (field 5) and modification revision (field 3) of the etcd record whose key ends at `at`. */
function readValueAfterKey(bytes: Buffer, at: number): { readonly value: string; readonly changed: number } {
  let offset = at
  let changed = 0
  while ([0x10, 0x18, 0x20].includes(bytes[offset] ?? 0)) {
    const number = readVarint(bytes, offset + 1)
    if (bytes[offset] === 0x18) changed = number.value
    offset = number.end
  }
  if (bytes[offset] !== 0x2a) return { value: '', changed }
  const { value, end } = readVarint(bytes, offset + 1)
  return { value: bytes.toString('utf8', end, end + value), changed }
}

/**
 * Finds every bootstrap record in a member's database file, newest first. Values are never split, because
 * large ones use contiguous pages.
 */
export function bootstrapRecords(bytes: Buffer): StoredRecord[] {
  const found: (StoredRecord & { readonly changed: number })[] = []
  for (let at = bytes.indexOf(PREFIX); at >= 0; at = bytes.indexOf(PREFIX, at + 1)) {
    const isKey = bytes[at - 2] === 0x0a && bytes[at - 1] === KEY_BYTES
    if (isKey)
      found.push({
        key: bytes.toString('utf8', at, at + KEY_BYTES),
        ...readValueAfterKey(bytes, at + KEY_BYTES),
      })
  }
  return found.toSorted((a, b) => b.changed - a.changed).map(({ key, value }) => ({ key, value }))
}

/**
 * Reads a stopped member's bootstrap data from its files, which needs neither etcd nor a quorum.
 *
 * @throws Error if there is no database yet
 */
export function readStoredBootstrap(context: FakeK3sContext): StoredRecord[] {
  try {
    return bootstrapRecords(readFileSync(`${etcdFolder(context)}/member/snap/db`))
  } catch {
    throw new Error('failed to create temporary datastore client: failed to read consistent index')
  }
}
