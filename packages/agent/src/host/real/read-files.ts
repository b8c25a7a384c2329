import { createHash } from 'node:crypto'
import * as fs from 'node:fs'
import { existsSync, readFileSync, realpathSync, type Stats } from 'node:fs'
import { promisify } from 'node:util'
import { dirname } from 'node:path'
import { k3sUnitFileOf } from '@drover/protocol'
import { BIN_FOLDERS, type BinFolder, findMountOfPath } from '@drover/protocol/systems'
import { MIB } from '../../core/disk-space.ts'
import type { FilesReader, FileStat } from '../files.ts'
import { type AbsolutePath, absolutePath, parentFolderOf } from '../path.ts'
import { nullIfMissing } from './errno.ts'

const [STANDARD, OTHER] = BIN_FOLDERS

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

const nearestRealPath = (path: string): string =>
  existsSync(path) ? realpathSync(path) : nearestRealPath(dirname(path))

/** Reads the mounts of PID 1, because the Drover agent's sandbox makes the agent's own mounts read-only. */
const isReadOnly = (root: string, folder: string): boolean => {
  const real = nearestRealPath(`${root}${folder}`).slice(root.length)
  return findMountOfPath(textOf(`${root}/proc/1/mountinfo`), real)?.options.includes('ro') === true
}

const isStartedByK3sUnit = (root: string, program: string): boolean =>
  [k3sUnitFileOf('server'), k3sUnitFileOf('agent')].some((unit) =>
    textOf(`${root}${unit}`).includes(`ExecStart=${program} `),
  )

/** Implements `host.files.binFolder`. */
const findBinFolder = (root: string, names: readonly string[]): BinFolder => {
  for (const name of names) {
    const [first, second] = BIN_FOLDERS.filter((folder) => existsSync(`${root}${folder}/${name}`))
    if (second !== undefined && isStartedByK3sUnit(root, `${second}/${name}`)) return second
    if (first !== undefined) return first
  }
  return isReadOnly(root, STANDARD) ? OTHER : STANDARD
}

/**
 * The initial buffer size for files that report a size of zero, as those in /proc and /sys do. They are
 * usually small.
 */
const UNSIZED_BUFFER_BYTES = 4_096

// These wrap node:fs by hand, because importing node:fs/promises would add 0.8 MB to the long-running agent's
// memory.
const realpath = promisify(fs.realpath.native)
const statfs = promisify(fs.statfs)

type FileCalls = {
  readonly open: (path: string, flags: number) => Promise<number>
  readonly fstat: (file: number) => Promise<Stats>
  readonly lstat: (path: string) => Promise<Stats | undefined>
  readonly readdir: (path: string) => Promise<string[]>
  readonly readlink: (path: string) => Promise<string>
  readonly realpath: (path: string) => Promise<string>
  readonly read: (file: number, into: Uint8Array) => Promise<number>
}

const readInto = promisify(fs.read)
const THREAD_POOL_FILE_CALLS: FileCalls = {
  open: promisify(fs.open),
  fstat: promisify(fs.fstat),
  lstat: promisify(fs.lstat),
  readdir: promisify(fs.readdir),
  readlink: promisify(fs.readlink),
  realpath,
  read: async (file, into) => (await readInto(file, into, 0, into.length, null)).bytesRead,
}

const SYNC_FILE_CALLS: FileCalls = {
  open: async (path, flags) => fs.openSync(path, flags),
  fstat: async (file) => fs.fstatSync(file),
  lstat: async (path) => fs.lstatSync(path, { throwIfNoEntry: false }),
  readdir: async (path) => fs.readdirSync(path),
  readlink: async (path) => fs.readlinkSync(path),
  realpath: async (path) => fs.realpathSync.native(path),
  read: async (file, into) => fs.readSync(file, into),
}

/**
 * Matches files that are in memory or on the disk that the Drover agent runs from. They are read
 * synchronously, because using the thread pool costs several times as much as the read. Other files need the
 * thread pool, because k3s's data disk or another process may hang.
 */
const LOCAL_PATH = /^\/(?:etc|run|usr|var\/lib\/drover)\/|^\/proc\/(?!\d+\/)/

const callsFor = (path: string): FileCalls =>
  LOCAL_PATH.test(path) ? SYNC_FILE_CALLS : THREAD_POOL_FILE_CALLS

/** Opening a named pipe would otherwise wait for a writer. */
const READ_FLAGS = fs.constants.O_RDONLY | fs.constants.O_NONBLOCK

const kindOf = (stats: Stats): FileStat['kind'] => {
  if (stats.isFile()) return 'file'
  if (stats.isDirectory()) return 'folder'
  return stats.isSymbolicLink() ? 'link' : 'other'
}

const toFileStat = (stats: Stats): FileStat => ({
  kind: kindOf(stats),
  mode: stats.mode & 0o7777,
  uid: stats.uid,
  bytes: stats.size,
  storedBytes: Math.min(stats.size, stats.blocks * 512) / Math.max(1, stats.nlink),
  modifiedMs: Math.floor(stats.mtimeMs),
})

const readEntireFile = async (path: string, maxBytes: number): Promise<Uint8Array> => {
  const { open, fstat } = callsFor(path)
  const file = await open(path, READ_FLAGS)
  try {
    const stats = await fstat(file)
    // systemd masks a unit by linking its file to /dev/null.
    if (stats.isCharacterDevice() && (await realpath(path)) === '/dev/null') return new Uint8Array()
    if (!stats.isFile()) throw new Error(`${path} isn't a regular file`)
    if (stats.size > maxBytes)
      throw new Error(`${path} has ${String(stats.size)} bytes; the limit is ${String(maxBytes)}`)
    return await readToEnd(file, { size: stats.size, maxBytes, path })
  } finally {
    fs.closeSync(file)
  }
}

/**
 * Reads an open file to its end into a growing buffer. fs.readFile would allocate 64 kB for each file of
 * unknown size, and about a dozen such files are read at a time.
 */
const readToEnd = async (
  file: number,
  { size, maxBytes, path }: { size: number; maxBytes: number; path: string },
): Promise<Uint8Array> => {
  let bytes = new Uint8Array(size === 0 ? UNSIZED_BUFFER_BYTES : size + 1)
  for (let length = 0; ;) {
    const bytesRead = await callsFor(path).read(file, bytes.subarray(length))
    length += bytesRead
    // Stop at the known size without another read to detect EOF, because each read may be a round trip to
    // another thread.
    if (bytesRead === 0 || length === size) return bytes.slice(0, length)
    if (length > maxBytes) throw new Error(`${path} has grown beyond ${String(maxBytes)} bytes`)
    if (length === bytes.length) bytes = doubleBuffer(bytes)
  }
}

const doubleBuffer = (bytes: Uint8Array): Uint8Array<ArrayBuffer> => {
  const more = new Uint8Array(bytes.length * 2)
  more.set(bytes)
  return more
}

/**
 * Returns a file's SHA-256, reading through one reused buffer. A stream would use more memory on a large
 * file, because its chunks are garbage-collected late. The buffer is large, because on a busy host each read
 * waits for a CPU.
 */
const hashOf = async (path: string, size: number, prefix = ''): Promise<string> => {
  const hash = createHash('sha256').update(prefix)
  const { open, read } = size < MIB ? callsFor(path) : THREAD_POOL_FILE_CALLS
  const file = await open(path, READ_FLAGS)
  try {
    const buffer = new Uint8Array(Math.min(MIB, size + UNSIZED_BUFFER_BYTES))
    for (;;) {
      const bytesRead = await read(file, buffer)
      if (bytesRead === 0) break
      hash.update(buffer.subarray(0, bytesRead))
    }
    return hash.digest('hex')
  } finally {
    fs.closeSync(file)
  }
}

/** Creates a file reader. `root` is prefixed to every path: empty on a real host, and a folder in tests. */
export const createFileReader = (root: string): FilesReader => {
  const at = (path: AbsolutePath): string => `${root}${path}`
  const realAt = async (path: AbsolutePath): Promise<string> => `${root && (await realpath(root))}${path}`
  const stat = async (path: AbsolutePath): Promise<FileStat | null> => {
    const stats = await nullIfMissing(callsFor(at(path)).lstat(at(path)))
    return stats ? toFileStat(stats) : null
  }
  const bytesIn = async (path: AbsolutePath, blocks: 'bavail' | 'blocks'): Promise<number> => {
    const space = await nullIfMissing(statfs(at(path)))
    if (space !== null) return space[blocks] * space.bsize
    return path === '/' ? 0 : bytesIn(parentFolderOf(path), blocks)
  }
  const read: FilesReader['read'] = (path, maxBytes = MIB) =>
    nullIfMissing(readEntireFile(at(path), maxBytes))
  return {
    stat,
    binFolder: (names) => findBinFolder(root, names),
    freeBytes: (path) => bytesIn(path, 'bavail'),
    diskBytes: (path) => bytesIn(path, 'blocks'),
    read,
    text: async (path) => {
      const bytes = await read(path)
      return bytes === null ? null : new TextDecoder().decode(bytes)
    },
    has: async (path) => (await stat(path)) !== null,
    list: async (path) => (await nullIfMissing(callsFor(at(path)).readdir(at(path))))?.toSorted() ?? null,
    search: async (folder, identify) =>
      (await import('./search-files.ts')).searchFiles(await realAt(folder), identify),
    watchData: async (folder, path, isMapped) =>
      (await import('./watch-data.ts')).watchData(await realAt(folder), path, isMapped),
    readLink: async (path) =>
      (await stat(path))?.kind === 'link' ? callsFor(at(path)).readlink(at(path)) : null,
    realPath: async (path) => {
      const real = await nullIfMissing(callsFor(at(path)).realpath(at(path)))
      if (real === null || root === '') return real === null ? null : absolutePath(real)
      const top = await realpath(root)
      if (real !== top && !real.startsWith(`${top}/`)) throw new Error(`${path} leads out of ${root}`)
      return absolutePath(real.slice(top.length) || '/')
    },
    sha256: async (path, prefix) => {
      const found = await stat(path)
      return found?.kind === 'file' ? hashOf(at(path), found.bytes, prefix) : null
    },
  }
}
