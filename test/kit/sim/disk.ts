import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import type { FilesReader, FilesWriter } from '@drover/agent'

type File = {
  readonly kind: 'file' | 'folder' | 'link'
  readonly bytes: Uint8Array
  readonly mode: number
  readonly modifiedMs: number
  readonly target: string
  sha256: string | null
}

/**
 * The in-memory files of a simulated host. All writes survive a power cut, except under paths that are
 * volatile on a real host.
 */
export class SimDisk extends Map<string, File> {
  /** Counts the changes, so that readers can cache what they have read. */
  revision = 0

  override set(path: string, file: File): this {
    this.revision += 1
    return super.set(path, file)
  }

  override delete(path: string): boolean {
    this.revision += 1
    return super.delete(path)
  }
}

const NONE = new Uint8Array()
const NO_FILE = { mode: 0o755, bytes: NONE, modifiedMs: 0, target: '', sha256: null } as const

const makeFolders = (disk: SimDisk, path: string): void => {
  if (path === '/' || disk.has(path)) return
  makeFolders(disk, dirname(path))
  disk.set(path, { ...NO_FILE, kind: 'folder' })
}

/** Writes a text file, creating its parent directories. */
export const writeDiskText = (disk: SimDisk, path: string, text: string): void => {
  makeFolders(disk, dirname(path))
  disk.set(path, { ...NO_FILE, kind: 'file', bytes: new TextEncoder().encode(text), mode: 0o600 })
}

/** Returns a file's text, or null if it doesn't exist. */
export const readDiskText = (disk: SimDisk, path: string): string | null => {
  const file = disk.get(path)
  return file?.kind === 'file' ? new TextDecoder().decode(file.bytes) : null
}

const requireFile = (disk: SimDisk, path: string): File => {
  const file = disk.get(path)
  if (file === undefined) throw new Error(`ENOENT: no such file or directory, '${path}'`)
  return file
}

const within = (disk: SimDisk, path: string): readonly string[] =>
  [...disk.keys()].filter((one) => one === path || one.startsWith(`${path}/`))

/** Removes a path recursively. */
export const removeTree = (disk: SimDisk, path: string): void => {
  for (const one of within(disk, path)) disk.delete(one)
}

/** Moves a path recursively. */
export const moveTree = (disk: SimDisk, from: string, to: string): void => {
  makeFolders(disk, dirname(to))
  for (const path of within(disk, from)) {
    const file = requireFile(disk, path)
    disk.delete(path)
    disk.set(`${to}${path.slice(from.length)}`, file)
  }
}

const hashOf = (file: File): string => {
  file.sha256 ??= createHash('sha256').update(file.bytes).digest('hex')
  return file.sha256
}

const namesIn = (disk: SimDisk, path: string): readonly string[] | null => {
  if (path !== '/' && disk.get(path)?.kind !== 'folder') return null
  const start = path === '/' ? '/' : `${path}/`
  const names = [...disk.keys()].flatMap((one) =>
    one.startsWith(start) && !one.includes('/', start.length) ? [one.slice(start.length)] : [],
  )
  return names.toSorted()
}

/** Implements the host's file reading interface on a simulated disk. */
export const diskReader = (disk: SimDisk): FilesReader => ({
  read: async (path, maxBytes = 1_048_576) => {
    const file = disk.get(path)
    if (file === undefined) return null
    if (file.kind !== 'file') throw new Error(`${path} isn't a regular file`)
    if (file.bytes.length > maxBytes) throw new Error(`${path} has more than ${String(maxBytes)} bytes`)
    return file.bytes
  },
  text: async (path) => readDiskText(disk, path),
  has: async (path) => disk.has(path),
  stat: async (path) => {
    const file = disk.get(path)
    return file === undefined
      ? null
      : {
          kind: file.kind,
          mode: file.mode,
          uid: 0,
          bytes: file.bytes.length,
          modifiedMs: file.modifiedMs,
        }
  },
  list: async (path) => namesIn(disk, path),
  readLink: async (path) => {
    const file = disk.get(path)
    return file?.kind === 'link' ? file.target : null
  },
  realPath: async (path) => (disk.has(path) ? path : null),
  sha256: async (path) => {
    const file = disk.get(path)
    return file?.kind === 'file' ? hashOf(file) : null
  },
  freeBytes: async () => 10 ** 12,
  diskBytes: async () => 2 * 10 ** 12,
})

const put = (disk: SimDisk, path: string, file: File): void => {
  if (disk.get(path)?.kind === 'folder') throw new Error(`EISDIR: ${path}`)
  makeFolders(disk, dirname(path))
  disk.set(path, file)
}

/** Implements the host's file writing interface on a simulated disk. */
export const diskWriter = (disk: SimDisk, now: () => number): Omit<FilesWriter, keyof FilesReader> => ({
  write: async (path, content, mode) =>
    put(disk, path, {
      ...NO_FILE,
      kind: 'file',
      bytes: new Uint8Array(Buffer.from(content)),
      mode,
      modifiedMs: now(),
    }),
  append: () => Promise.reject(new Error('simulated hosts have no etcd log')),
  makeFolder: async (path, mode) => {
    if (disk.has(path)) return
    makeFolders(disk, dirname(path))
    disk.set(path, { ...NO_FILE, kind: 'folder', mode })
  },
  remove: async (path) => void disk.delete(path),
  removeEmpty: async (path) => namesIn(disk, path)?.length === 0 && disk.delete(path),
  removeTree: async (path) => removeTree(disk, path),
  rename: async (from, to) => {
    requireFile(disk, from)
    removeTree(disk, to)
    moveTree(disk, from, to)
  },
  symlink: async (target, path) => put(disk, path, { ...NO_FILE, kind: 'link', target }),
  setMode: async (path, mode) => void disk.set(path, { ...requireFile(disk, path), mode }),
  duplicate: async (from, to) => put(disk, to, { ...requireFile(disk, from) }),
  copy: async (from, to) => put(disk, to, { ...requireFile(disk, from), mode: 0o600, modifiedMs: now() }),
  gunzip: () => Promise.reject(new Error('simulated hosts have no gzip files')),
})
