// Makes one entry of a shadow copy equal to the volume's. Only root can reach the copy, so its paths are trusted.
import {
  type BigIntStats,
  chmodSync,
  closeSync,
  constants,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  lchownSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  rmSync,
  symlinkSync,
  writeSync,
} from 'node:fs'
import { nullIfMissingSync } from '../errno.ts'
import { openRegularFile } from '../untrusted-paths.ts'
import type { VolumeEntry } from './walk-volume.ts'

const PAGE_BYTES = 4096
const BLOCK_BYTES = 64 * PAGE_BYTES
const buffers = { wanted: Buffer.alloc(BLOCK_BYTES), present: Buffer.alloc(BLOCK_BYTES) }

export const statsOf = (path: Buffer): BigIntStats | undefined =>
  lstatSync(path, { bigint: true, throwIfNoEntry: false })

export const removeEntry = (path: Buffer): void => rmSync(path, { recursive: true, force: true })

export const isSameType = (a: BigIntStats, b: BigIntStats): boolean =>
  (Number(a.mode ^ b.mode) & constants.S_IFMT) === 0

/** Node sets times in microseconds, and rounds them. */
export const hasSameTime = (a: BigIntStats, b: BigIntStats): boolean =>
  Math.abs(Number(a.mtimeNs - b.mtimeNs)) < 2000

/** Changes only what differs, because restic reads a file again after any change. */
export const updateAttributes = (target: Buffer, wanted: BigIntStats): void => {
  const present = statsOf(target)
  if (present === undefined) return
  const hasOwner = present.uid === wanted.uid && present.gid === wanted.gid
  if (!hasOwner) lchownSync(target, Number(wanted.uid), Number(wanted.gid))
  // A new owner clears the setuid bit.
  if (!present.isSymbolicLink() && (!hasOwner || present.mode !== wanted.mode))
    chmodSync(target, Number(wanted.mode) & 0o7777)
  // As a number, a time before 1970 would mean now.
  const seconds = String(Number(wanted.mtimeNs / 1000n) / 1e6)
  if (!hasSameTime(present, wanted)) lutimesSync(target, seconds, seconds)
}

/** Writes the pages of a block that differ, and returns their size. */
const writeChangedPages = (file: number, position: number, bytes: number): number => {
  const { wanted, present } = buffers
  present.fill(0, readSync(file, present, 0, bytes, position), bytes)
  if (wanted.compare(present, 0, bytes, 0, bytes) === 0) return 0
  const differs = (at: number): boolean => {
    const end = Math.min(bytes, at + PAGE_BYTES)
    return at < bytes && wanted.compare(present, at, end, at, end) !== 0
  }
  let written = 0
  for (let start = 0; start < bytes; start += PAGE_BYTES) {
    let end = start
    while (differs(end)) end += PAGE_BYTES
    const length = Math.min(bytes, end) - start
    if (writeSync(file, wanted, start, length, position + start) < length)
      throw Object.assign(new Error('the disk is full'), { code: 'ENOSPC' })
    written += length
    start = end
  }
  return written
}

/**
 * Yields the bytes written for each block. Pages of zeros stay holes. A flush write-protects the pages that a
 * process has mapped, so that its next write changes the file's times.
 */
export function* updateFile({ source }: VolumeEntry, target: Buffer, flushes: boolean): Generator<number> {
  const input = nullIfMissingSync(() => openRegularFile(source))
  if (input === null) return
  let output: number | undefined
  try {
    if (flushes) fdatasyncSync(input)
    output = openSync(target, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, 0o600)
    // A file that keeps growing would have no end.
    const { size } = fstatSync(input)
    if (fstatSync(output).size !== size) ftruncateSync(output, size)
    for (let position = 0; position < size;) {
      const bytes = readSync(input, buffers.wanted, 0, Math.min(BLOCK_BYTES, size - position), position)
      if (bytes === 0) return
      yield writeChangedPages(output, position, bytes)
      position += bytes
    }
  } finally {
    closeSync(input)
    if (output !== undefined) closeSync(output)
  }
}

export const updateFolder = ({ names }: VolumeEntry, target: Buffer): void => {
  mkdirSync(target, { recursive: true })
  const wanted = new Set(names)
  for (const name of readdirSync(target, 'latin1'))
    if (!wanted.has(name)) removeEntry(Buffer.concat([target, Buffer.from(`/${name}`, 'latin1')]))
}

export const updateSymlink = ({ source }: VolumeEntry, target: Buffer): void => {
  const wanted = nullIfMissingSync(() => readlinkSync(source, 'buffer'))
  if (wanted === null || nullIfMissingSync(() => readlinkSync(target, 'buffer'))?.equals(wanted) === true)
    return
  removeEntry(target)
  symlinkSync(wanted, target)
}
