// Distinguishes a file that only gets more data, such as a log or a download, from one whose data is overwritten.
import { closeSync, fdatasync, fstatSync, read } from 'node:fs'
import { isDeepStrictEqual, promisify } from 'node:util'
import { crc32 } from 'node:zlib'
import { MIB } from '../../core/disk-space.ts'
import type { DataChange } from '../files.ts'
import { openFolder, openRegularFile, pathIn } from './untrusted-paths.ts'

/** The unit in which BitTorrent fills a file's holes. */
const BLOCK_BYTES = 16_384
const ZEROS = Buffer.alloc(BLOCK_BYTES)

/** Each block's length without its final zeros, and the checksum of that much. */
type Checksums = { readonly lengths: Uint16Array; readonly sums: Uint32Array }

/** Returns null if the path no longer leads to a regular file. */
const openBelow = (folder: string, path: string): number | null => {
  const names = path.split('/')
  let parent: number | undefined
  try {
    parent = openFolder(folder)
    for (const name of names.slice(0, -1)) {
      const inner = openFolder(pathIn(parent, name))
      closeSync(parent)
      parent = inner
    }
    return openRegularFile(pathIn(parent, names.at(-1) ?? ''))
  } catch {
    return null
  } finally {
    if (parent !== undefined) closeSync(parent)
  }
}

/** Yields a number of blocks. What lies beyond the file's end reads as zeros. */
async function* blocksOf(file: number, count: number): AsyncGenerator<readonly [number, Buffer]> {
  const buffer = Buffer.alloc(Math.min(MIB, count * BLOCK_BYTES))
  for (let index = 0; index < count; index += 1) {
    const start = (index * BLOCK_BYTES) % buffer.length
    if (start === 0) await promisify(read)(file, buffer.fill(0), 0, buffer.length, index * BLOCK_BYTES)
    yield [index, buffer.subarray(start, start + BLOCK_BYTES)]
  }
}

const readChecksums = async (file: number): Promise<Checksums> => {
  const count = Math.ceil(fstatSync(file).size / BLOCK_BYTES)
  const checksums = { lengths: new Uint16Array(count), sums: new Uint32Array(count) }
  for await (const [index, block] of blocksOf(file, count)) {
    const length = block.equals(ZEROS) ? 0 : block.findLastIndex((byte) => byte !== 0) + 1
    checksums.lengths[index] = length
    checksums.sums[index] = crc32(block.subarray(0, length))
  }
  return checksums
}

const hasKeptData = async (file: number, { lengths, sums }: Checksums): Promise<boolean> => {
  for await (const [index, block] of blocksOf(file, sums.length))
    if (crc32(block.subarray(0, lengths[index])) !== sums[index]) return false
  return true
}

const changeTimeOf = (file: number): bigint => fstatSync(file, { bigint: true }).ctimeNs

/** Implements `files.watchData`. */
export const watchData = async (
  folder: string,
  path: string,
  isMapped: boolean,
): Promise<() => Promise<DataChange | null>> => {
  const withFile = async <T>(use: (file: number) => Promise<T>): Promise<T | 'removed'> => {
    const file = openBelow(folder, path)
    return file === null ? 'removed' : use(file).finally(() => closeSync(file))
  }
  const before = await withFile(async (file) => {
    // A flush write-protects the pages that a process has mapped, so that its next write changes the times.
    await promisify(fdatasync)(file).catch(() => undefined)
    return { changedAt: changeTimeOf(file), checksums: await readChecksums(file) }
  })
  return () =>
    withFile(async (file) => {
      if (before === 'removed') return before
      const isUnchanged =
        changeTimeOf(file) === before.changedAt &&
        (!isMapped || isDeepStrictEqual(await readChecksums(file), before.checksums))
      if (isUnchanged) return null
      return (await hasKeptData(file, before.checksums)) ? 'extended' : 'overwritten'
    })
}
