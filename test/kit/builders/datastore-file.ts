import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Datastore } from '@drover/protocol'

/** A write to the datastore. Without a value, it deletes the object. */
export type Write = readonly [key: string, revision: number, value?: Buffer]

const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))]

/** Encodes a protobuf field: a number, a text, or a message of these fields. */
export const field = (id: number, ...content: readonly [number | string] | readonly Buffer[]): Buffer => {
  const [first] = content
  if (typeof first === 'number') return Buffer.from([id << 3, ...varint(first)])
  const data = typeof first === 'string' ? Buffer.from(first) : Buffer.concat(content as readonly Buffer[])
  return Buffer.concat([Buffer.from([(id << 3) + 2, ...varint(data.length)]), data])
}

/** Puts an object's fields into Kubernetes's envelope. */
export const storedValue = (...fields: readonly Buffer[]): Buffer =>
  Buffer.concat([Buffer.from('k8s\0'), field(1, 'type'), field(2, ...fields)])

/** Writes a datastore, which is also a snapshot. */
export const writeDatastore = (datastore: Datastore, path: string, writes: readonly Write[]): void => {
  mkdirSync(dirname(path), { recursive: true })
  rmSync(path, { force: true })
  if (datastore === 'etcd') return writeFileSync(path, encodeEtcd(writes))
  // The crash tests build a startup snapshot of this file, which can't have that module.
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite')
  using database = new DatabaseSync(path)
  database.exec('CREATE TABLE kine (name TEXT, id INTEGER, value BLOB, deleted INTEGER)')
  for (const [key, revision, value] of writes)
    database
      .prepare('INSERT INTO kine VALUES (?, ?, ?, ?)')
      .run(key, revision, value ?? null, Number(value === undefined))
}

const PAGE_BYTES = 4096

/** Two meta pages, and a root page that has the bucket `key` inline. */
export const encodeEtcd = (writes: readonly Write[]): Buffer => {
  const meta = Buffer.alloc(PAGE_BYTES)
  meta.writeUInt32LE(0xed_0c_da_ed, 16)
  meta.writeUInt32LE(PAGE_BYTES, 24)
  meta.writeBigUInt64LE(2n, 32)
  const records = writes
    .toSorted(([, a], [, b]) => a - b)
    .map(([key, revision, value]): Entry =>
      value === undefined
        ? [Buffer.alloc(18), field(1, key)]
        : [Buffer.alloc(17), Buffer.concat([field(1, key), field(3, revision), field(5, value)])],
    )
  const bucket = Buffer.concat([Buffer.alloc(16), encodeLeaf(records)])
  return Buffer.concat([meta, meta, encodeLeaf([[Buffer.from('key'), bucket]])])
}

type Entry = readonly [key: Buffer, value: Buffer]

const encodeLeaf = (entries: readonly Entry[]): Buffer => {
  const head = Buffer.alloc(16 + 16 * entries.length)
  head.writeUInt16LE(2, 8)
  head.writeUInt16LE(entries.length, 10)
  let at = head.length
  for (const [index, [key, value]] of entries.entries()) {
    const element = 16 + 16 * index
    head.writeUInt32LE(at - element, element + 4)
    head.writeUInt32LE(key.length, element + 8)
    head.writeUInt32LE(value.length, element + 12)
    at += key.length + value.length
  }
  return Buffer.concat([head, ...entries.flat()])
}
