// Reads etcd's database, which is also the format of its snapshots, because k3s ships no tool for it. The file
// is a B+ tree of bbolt: https://github.com/etcd-io/bbolt/tree/main/internal/common
import { DroverError } from '@drover/protocol'
import { decodeProtobuf } from '../protobuf.ts'
import { type StoredObject, textOf } from './stored-objects.ts'

const MAGIC = 0xed_0c_da_ed
/** Offsets in a meta page, in any page, and in the value that describes a bucket. */
const META = { magic: 16, pageBytes: 24, root: 32, transaction: 64, end: 80 } as const
const PAGE = { flags: 8, count: 10, elements: 16 } as const
const BUCKET = { root: 0, inlinePage: 16 } as const
const ELEMENT_BYTES = 16
const BRANCH_FLAG = 1
/** A record's key is its revision. A deletion has one more byte. */
const REVISION_BYTES = 17
/** The fields of etcd's KeyValue. */
const KEY_VALUE = { key: 1, revision: 3, value: 5 } as const

type Entry = { readonly key: Uint8Array; readonly value: Uint8Array }

/** Returns the existing objects whose keys have one of these prefixes. Their values are views of `file`. */
export const findEtcdObjects = (file: Uint8Array, prefixes: readonly string[]): readonly StoredObject[] => {
  const objects = new Map<string, StoredObject>()
  for (const record of readBucket(file, 'key')) {
    const fields = decodeProtobuf(record.value)
    const fieldOf = (id: number) => fields.find((field) => field.id === id)
    const key = textOf(fieldOf(KEY_VALUE.key))
    if (!prefixes.some((prefix) => key.startsWith(prefix))) continue
    const value = fieldOf(KEY_VALUE.value)?.data ?? new Uint8Array()
    if (record.key.length > REVISION_BYTES) objects.delete(key)
    else objects.set(key, { key, revision: fieldOf(KEY_VALUE.revision)?.value ?? 0, value })
  }
  return [...objects.values()]
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)

/** Returns a bucket's entries in the order of their keys. */
const readBucket = (file: Uint8Array, name: string): Iterable<Entry> => {
  const view = viewOf(file)
  if (file.length < META.end || view.getUint32(META.magic, true) !== MAGIC)
    throw new DroverError('snapshot.damaged', "the file isn't an etcd database")
  const pageBytes = view.getUint32(META.pageBytes, true)
  const pageAt = (id: bigint): Uint8Array => file.subarray(Number(id) * pageBytes)
  // Commits alternate between the first two pages.
  const transactionAt = (meta: number): bigint => view.getBigUint64(meta + META.transaction, true)
  const meta = transactionAt(0) >= transactionAt(pageBytes) ? 0 : pageBytes
  const buckets = readTree(pageAt(view.getBigUint64(meta + META.root, true)), pageAt)
  const bucket = buckets.find(({ key }) => String.fromCodePoint(...key) === name)?.value
  if (bucket === undefined) throw new DroverError('snapshot.damaged', `etcd's database has no bucket ${name}`)
  const root = viewOf(bucket).getBigUint64(BUCKET.root, true)
  return readTree(root === 0n ? bucket.subarray(BUCKET.inlinePage) : pageAt(root), pageAt)
}

function* readTree(page: Uint8Array, pageAt: (id: bigint) => Uint8Array): Generator<Entry> {
  const view = viewOf(page)
  const isBranch = view.getUint16(PAGE.flags, true) === BRANCH_FLAG
  for (let index = 0; index < view.getUint16(PAGE.count, true); index += 1) {
    const element = PAGE.elements + index * ELEMENT_BYTES
    // A branch's element ends with its child page. A leaf's has flags, its key's offset, and two lengths.
    if (isBranch) {
      yield* readTree(pageAt(view.getBigUint64(element + 8, true)), pageAt)
      continue
    }
    const keyAt = element + view.getUint32(element + 4, true)
    const valueAt = keyAt + view.getUint32(element + 8, true)
    const end = valueAt + view.getUint32(element + 12, true)
    yield { key: page.subarray(keyAt, valueAt), value: page.subarray(valueAt, end) }
  }
}
