import { createHash } from 'node:crypto'
import { mkdir, open, readdir, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join, resolve as resolvePath } from 'node:path'
import { fsyncPath } from '@drover/protocol/node'
import { DroverError, shellQuote } from '@drover/protocol'
import {
  skipUnreadable,
  type StoredFile,
  storedWrongly,
  TargetDownError,
  type TargetDriver,
  type TargetStore,
  type UnreadableFile,
  unusable,
} from './target-store.ts'
import { createThrottle, damagedUpload, type Throttle, type Upload } from './upload.ts'
import { hasChecksum } from '../archives/archive-files.ts'
import type { Context } from '../../fleet/context.ts'
import { isNetworkFilesystem } from '../../system/filesystems.ts'

/** The service's sandbox makes everything but its data directory read-only. The CLI acts on the subject. */
const notAllowed = (root: string, problem: string): DroverError =>
  new DroverError(
    'target.unusable',
    `${problem}. To set it up, run this on the coordinator's machine: sudo drover-coordinator install --allow-folder=${shellQuote(root)}`,
    { subject: root },
  )

/** Names the cause of a failed file operation in a target's folder. */
export const folderErrorOf = (error: unknown, root: string): DroverError => {
  if (error instanceof DroverError) return error
  const { code = '', message } = error as NodeJS.ErrnoException
  if (['ENOSPC', 'EDQUOT'].includes(code)) return unusable(`${root} is full: free space there`)
  if (code === 'EROFS') return notAllowed(root, `${root} is read-only for the coordinator`)
  if (['EACCES', 'EPERM'].includes(code))
    return notAllowed(root, `the coordinator isn't allowed to use ${root}`)
  return new DroverError('target.unreachable', `${root} can't be used: ${message}`)
}

/** The file that tells a mounted target from the empty mount point beneath it. */
const MARKER = '.drover-target'
const PARTIAL_FILE_SUFFIX = '.part'
const CHUNK_BYTES = 1_048_576
const STALL_MS = 120_000

type Folder = {
  readonly root: string
  readonly run: <T>(operation: () => Promise<T>) => Promise<T>
}

/**
 * Runs a folder's file operations one at a time, with a time limit. A call on a dead network mount never
 * returns, and several of them would use up the threads that all of Node's file operations share.
 */
const openFolder = (root: string, stallMs = STALL_MS): Folder => {
  let last: Promise<unknown> = Promise.resolve()
  const run = <T>(operation: () => Promise<T>): Promise<T> =>
    new Promise((resolve, reject) => {
      let isLate = false
      const timer = setTimeout(() => {
        isLate = true
        reject(new TargetDownError(`${root} doesn't respond: check its mount`))
      }, stallMs).unref()
      last = last
        .then(async () => (isLate ? undefined : resolve(await operation())))
        .catch((error: unknown) => reject(folderErrorOf(error, root)))
        .finally(() => clearTimeout(timer))
    })
  return { root, run }
}

const nullOn =
  (...codes: readonly string[]) =>
  (error: NodeJS.ErrnoException): null => {
    if (codes.includes(error.code ?? '')) return null
    throw error
  }

const statOf = ({ root, run }: Folder, path: string) =>
  run(() => stat(join(root, path)).catch(nullOn('ENOENT', 'ENOTDIR')))

const isFolder = async (folder: Folder): Promise<boolean> =>
  (await statOf(folder, '.'))?.isDirectory() === true

const requireFolder = async (folder: Folder): Promise<void> => {
  if (!(await isFolder(folder))) throw unusable(`there is no folder ${folder.root}`)
}

const requireMarker = async (folder: Folder): Promise<void> => {
  if ((await statOf(folder, MARKER)) !== null) return
  throw unusable(
    `${folder.root} isn't mounted: its file ${MARKER} is missing. Mount it; for a new disk, remove the target and add it again`,
  )
}

const markFolder = async (folder: Folder): Promise<void> => {
  if (!(await isFolder(folder))) throw notAllowed(folder.root, `there is no folder ${folder.root}`)
  const text = 'Drover writes backups to this folder only while this file is here.\n'
  await folder.run(() => writeFile(join(folder.root, MARKER), text, { flush: true }))
}

const isOnThisMachine = async (
  folder: Folder,
  { filesystemOf }: Pick<Context, 'filesystemOf'>,
): Promise<boolean> => !isNetworkFilesystem(await folder.run(() => filesystemOf(folder.root)))

const fileAt = async (folder: Folder, path: string): Promise<readonly StoredFile[]> => {
  const found = await statOf(folder, path)
  return found === null
    ? []
    : [{ path, bytes: found.size, modifiedAt: found.mtimeMs, version: null, etag: '' }]
}

const walk = async (
  folder: Folder,
  prefix: string,
  onUnreadable?: (file: UnreadableFile) => void,
): Promise<readonly StoredFile[]> => {
  const parent = prefix.slice(0, prefix.lastIndexOf('/') + 1)
  const skipped = parent.endsWith('lost+found/') ? ['ENOENT', 'EACCES'] : ['ENOENT']
  const entries = await folder.run(() =>
    readdir(join(folder.root, parent), { withFileTypes: true }).catch(nullOn(...skipped)),
  )
  const files: StoredFile[] = []
  for (const entry of (entries ?? []).filter(({ name }) => (parent + name).startsWith(prefix))) {
    if (!entry.isDirectory() && !entry.isFile()) continue
    const path = `${parent}${entry.name}${entry.isDirectory() ? '/' : ''}`
    const found = entry.isDirectory() ? walk(folder, path, onUnreadable) : fileAt(folder, path)
    files.push(...(await found.catch(onUnreadable && skipUnreadable(path, [], onUnreadable))))
  }
  return files
}

async function* readFile(
  { root, run }: Folder,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const file = await run(() => open(join(root, path)))
  try {
    for (;;) {
      signal.throwIfAborted()
      const { buffer, bytesRead } = await run(() => file.read(Buffer.allocUnsafe(CHUNK_BYTES)))
      if (bytesRead === 0) return
      yield buffer.subarray(0, bytesRead)
    }
  } finally {
    await run(() => file.close())
  }
}

type Write = {
  readonly path: string
  readonly upload: Upload
  readonly throttle: Throttle
  readonly signal: AbortSignal
}

/** Appends what a partial file lacks, and returns the hash of the complete upload. */
const append = async (folder: Folder, { path, upload, throttle, signal }: Write): Promise<string> => {
  const { root, run } = folder
  const hash = createHash('sha256')
  const written = Math.min(upload.bytes, (await statOf(folder, path))?.size ?? 0)
  for await (const chunk of upload.read(0, written)) hash.update(chunk)
  const file = await run(() => open(join(root, path), 'a', 0o600))
  try {
    let unsynced = 0
    for await (const chunk of throttle(upload.read(written, upload.bytes), signal)) {
      signal.throwIfAborted()
      hash.update(chunk)
      await run(() => file.appendFile(chunk))
      unsynced += chunk.length
      if (unsynced < 16 * CHUNK_BYTES) continue
      unsynced = 0
      await run(() => file.datasync()) // One sync of a large file could exceed the time limit.
    }
    await run(() => file.sync())
  } finally {
    await run(() => file.close())
  }
  return hash.digest('hex')
}

const writeVerified = async (folder: Folder, write: Write): Promise<StoredFile> => {
  const { root, run } = folder
  const { path, upload, signal } = write
  const partial = path + PARTIAL_FILE_SUFFIX
  const final = join(root, path)
  await run(() => mkdir(dirname(final), { recursive: true, mode: 0o700 }))
  const isSourceIntact = (await append(folder, { ...write, path: partial })) === upload.sha256
  if (!isSourceIntact || !(await hasChecksum(readFile(folder, partial, signal), upload))) {
    await run(() => rm(join(root, partial), { force: true }))
    throw isSourceIntact ? storedWrongly(path) : damagedUpload("doesn't have the checksum in its manifest")
  }
  await run(() => rename(join(root, partial), final))
  await run(() => fsyncPath(dirname(final)).catch(nullOn('EINVAL', 'ENOTSUP')))
  const [file] = await fileAt(folder, path)
  if (file === undefined) throw storedWrongly(path)
  return file
}

type FolderOptions = {
  readonly url: string
  readonly bandwidth: number | null
  /** Lists a folder without a marker too, such as a copy of a target. */
  readonly isUnmarked?: boolean
  readonly stallMs?: number
}

export const createFolderStore = ({
  url,
  bandwidth,
  isUnmarked = false,
  stallMs,
}: FolderOptions): TargetStore => {
  const folder = openFolder(url, stallMs)
  const throttle = createThrottle(bandwidth)
  const unlink = (path: string) => folder.run(() => rm(join(url, path), { force: true }))
  return {
    list: async (prefix, _signal, onUnreadable) => {
      await (isUnmarked ? requireFolder(folder) : requireMarker(folder))
      return (await walk(folder, prefix, onUnreadable)).filter(
        ({ path }) => !path.endsWith(PARTIAL_FILE_SUFFIX),
      )
    },
    read: ({ path }, signal) => readFile(folder, path, signal),
    write: async (path, upload, signal) => {
      await requireMarker(folder)
      return writeVerified(folder, { path, upload, throttle, signal })
    },
    remove: async (paths) => {
      await requireMarker(folder)
      for (const path of paths) await unlink(path)
      return true
    },
    isOnThisMachine: async (machine) => {
      // Without its mount, a folder is on the disk beneath.
      await requireMarker(folder)
      return isOnThisMachine(folder, machine)
    },
    discardPartial: async (prefix, keep) => {
      for (const { path } of await walk(folder, prefix, () => undefined))
        if (path.endsWith(PARTIAL_FILE_SUFFIX) && !keep.has(path.slice(0, -PARTIAL_FILE_SUFFIX.length)))
          await unlink(path)
    },
  }
}

export const FOLDER_DRIVER: TargetDriver = {
  settings: [],
  placeOf: ({ url }) => `${url}/`,
  open: async (target) => createFolderStore(target),
  openFromArguments: async ({ url }) =>
    createFolderStore({ url: resolvePath(url), bandwidth: null, isUnmarked: true }),
  prepare: async ({ url }, machine) => {
    if (`${url}/`.startsWith(`${machine.dataDir.root}/`))
      throw new DroverError(
        'request.invalid',
        `${url} is in the coordinator's data directory: choose another disk`,
      )
    const folder = openFolder(url)
    await markFolder(folder)
    return (await isOnThisMachine(folder, machine))
      ? [
          `${url} isn't a network mount, and would be lost with the coordinator's machine, so it doesn't count as off-site. If it should be a share, mount that.`,
        ]
      : []
  },
}
