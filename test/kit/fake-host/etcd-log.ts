// Writes segments of etcd's write-ahead log, independently of the code that reads them. Numbers are below 128.
import { mkdirSync, writeFileSync } from 'node:fs'

type WalRecord = { readonly type: number; readonly data: readonly number[] }

export const walEntry = (term: number, index: number): WalRecord => ({
  type: 2,
  data: [8, 0, 16, term, 24, index, 34, 3, 1, 2, 3],
})
export const walState = (term: number, commit: number): WalRecord => ({
  type: 3,
  data: [8, term, 24, commit],
})
export const walSnapshot = (term: number, index: number): WalRecord => ({
  type: 5,
  data: [8, index, 16, term],
})

const crcOf = (bytes: readonly number[]): number => {
  let crc = ~0
  for (const byte of bytes) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? (crc >>> 1) ^ 0x82f6_3b78 : crc >>> 1
  }
  return ~crc >>> 0
}

const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)]

export const walSegment = (...records: readonly WalRecord[]): Uint8Array =>
  Uint8Array.from(
    records.flatMap(({ type, data }, at) => {
      const crc = crcOf(records.slice(0, at + 1).flatMap((one) => one.data))
      const body = [8, type, 16, ...varint(crc), 26, data.length, ...data]
      const padding = (8 - (body.length % 8)) % 8
      return [
        body.length,
        0,
        0,
        0,
        0,
        0,
        0,
        padding && 128 + padding,
        ...body,
        ...Array.from({ length: padding }, () => 0),
      ]
    }),
  )

/**
 * Gives a fake host's member a log that ends at term 2 and index 3, of which it knows two entries as
 * committed.
 */
export const writeEtcdLog = (root: string): void => {
  const folder = `${root}/var/lib/rancher/k3s/server/db/etcd/member/wal`
  mkdirSync(folder, { recursive: true })
  const log = walSegment(walEntry(1, 1), walEntry(2, 2), walState(2, 2), walEntry(2, 3))
  writeFileSync(`${folder}/0000000000000000-0000000000000000.wal`, log)
}
