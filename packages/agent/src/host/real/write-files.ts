import { createReadStream } from 'node:fs'
import {
  appendFile,
  chmod,
  chown,
  copyFile,
  link,
  lstat,
  mkdir,
  open,
  readdir,
  rename,
  rmdir,
  symlink,
  unlink,
  utimes,
} from 'node:fs/promises'
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { fsyncPath } from '@drover/protocol/node'
import type { FilesReader, FilesWriter } from '../files.ts'
import { type AbsolutePath, parentFolderOf } from '../path.ts'
import { errnoOf, nullIfMissing } from './errno.ts'
import { placeFile } from './place-file.ts'

/**
 * Returns the temporary path used while writing a file. Each target has one fixed name, so a crash's leftover
 * gets overwritten.
 */
const temporaryPathOf = (path: string): string => {
  const cut = path.lastIndexOf('/')
  return `${path.slice(0, cut)}/.${path.slice(cut + 1)}.drover-tmp`
}

const writeAtomically = async (path: string, content: string | Uint8Array, mode: number): Promise<void> => {
  const name = temporaryPathOf(path)
  await nullIfMissing(unlink(name))
  const file = await open(name, 'wx', mode)
  try {
    await file.writeFile(content)
    await file.chmod(mode)
    await file.sync()
  } finally {
    await file.close()
  }
  await rename(name, path)
}

/**
 * Runs a write that uses a path's temporary name, and deletes the temporary file on failure (such as a full
 * disk).
 */
const withTemporaryCleanup = async (path: string, change: () => Promise<void>): Promise<void> => {
  try {
    await change()
  } catch (error) {
    await unlink(temporaryPathOf(path)).catch(() => undefined)
    throw error
  }
}

const copyWithMetadata = async (from: string, to: string): Promise<void> => {
  const stats = await lstat(from)
  await copyFile(from, to)
  await chown(to, stats.uid, stats.gid)
  await chmod(to, stats.mode & 0o7777)
  await utimes(to, stats.atime, stats.mtime)
  await fsyncPath(to)
}

/**
 * Copies a file by reading and writing. copyFile would give the copy the source's owner, who could then open
 * it and keep access indefinitely.
 */
const copyBytes = (from: string, to: string): Promise<void> =>
  writeChunks(to, () => createReadStream(from, { highWaterMark: 1_048_576 }))

const gunzipBytes = (from: string, to: string, bytes: number): Promise<void> =>
  writeChunks(to, () => pipeline(createReadStream(from), createGunzip(), () => undefined), bytes)

const writeChunks = async (
  to: string,
  read: () => AsyncIterable<Uint8Array>,
  maxBytes = Infinity,
): Promise<void> => {
  await using file = await open(to, 'wx', 0o600)
  let left = maxBytes
  for await (const chunk of read()) {
    await file.writeFile(chunk.subarray(0, left))
    left -= chunk.length
    if (left <= 0) break
  }
  await file.sync()
}

const linkOrCopy = async (from: string, to: string): Promise<void> => {
  try {
    await link(from, to)
  } catch (error) {
    if (!['EXDEV', 'EPERM', 'EMLINK'].includes(errnoOf(error))) throw error
    await copyWithMetadata(from, to)
  }
}

/**
 * Removes a path recursively within one device. Throws at a mount of another file system, leaving its parent
 * folders in place.
 */
const removeRecursively = async (path: string, device: number): Promise<void> => {
  const stats = await nullIfMissing(lstat(path))
  if (stats === null) return
  if (stats.dev !== device) throw new Error(`${path} is on another file system`)
  if (!stats.isDirectory()) return unlink(path)
  for (const name of await readdir(path)) await removeRecursively(`${path}/${name}`, device)
  await rmdir(path)
}

/** The rmdir errors that mean "leave the folder in place". The kernel returns EROFS for a read-only /usr. */
const IGNORED_RMDIR_CODES: ReadonlySet<string> = new Set([
  'ENOTEMPTY',
  'EEXIST',
  'EBUSY',
  'ENOTDIR',
  'ENOENT',
  'EROFS',
])

const removeIfEmpty = async (path: string): Promise<boolean> => {
  try {
    await rmdir(path)
    return true
  } catch (error) {
    if (IGNORED_RMDIR_CODES.has(errnoOf(error))) return false
    throw error
  }
}

/** Creates a file writer. `root` is prefixed to every path: empty on a real host, and a folder in tests. */
export const createFileWriter = (root: string): Omit<FilesWriter, keyof FilesReader> => {
  const at = (path: AbsolutePath): string => `${root}${path}`
  const makeFolder = async (path: AbsolutePath, mode: number): Promise<void> => {
    if ((await nullIfMissing(lstat(at(path)))) !== null) return
    if (path !== '/') await makeFolder(parentFolderOf(path), 0o755)
    await mkdir(at(path), { mode })
    await chmod(at(path), mode)
    await fsyncPath(at(parentFolderOf(path)))
  }
  const changeDurably = async (path: AbsolutePath, change: () => Promise<unknown>): Promise<void> => {
    await makeFolder(parentFolderOf(path), 0o755)
    await change()
    await fsyncPath(at(parentFolderOf(path)))
  }
  const replace = (path: AbsolutePath, make: (name: string) => Promise<void>): Promise<void> =>
    changeDurably(path, () =>
      withTemporaryCleanup(at(path), async () => {
        const name = temporaryPathOf(at(path))
        await nullIfMissing(unlink(name))
        await make(name)
        await rename(name, at(path))
        await nullIfMissing(unlink(name)) // rename leaves the temporary name in place if both names are hard links to one file.
      }),
    )
  return {
    makeFolder,
    write: (path, content, mode) =>
      changeDurably(path, () =>
        withTemporaryCleanup(at(path), () => writeAtomically(at(path), content, mode)),
      ),
    append: (path, content) => appendFile(at(path), content, { flush: true }),
    remove: async (path) => {
      await nullIfMissing(unlink(temporaryPathOf(at(path)))) // Also remove a temporary file left by a crash.
      if ((await nullIfMissing(lstat(at(path)))) === null) return
      await changeDurably(path, () => nullIfMissing(unlink(at(path))))
    },
    removeEmpty: (path) => removeIfEmpty(at(path)),
    removeTree: async (path) => {
      const stats = await nullIfMissing(lstat(at(path)))
      if (stats !== null) await changeDurably(path, () => removeRecursively(at(path), stats.dev))
    },
    rename: (from, to) =>
      changeDurably(to, async () => {
        await rename(at(from), at(to))
        await fsyncPath(at(parentFolderOf(from)))
      }),
    symlink: (target, path) => replace(path, (name) => symlink(target, name)),
    setMode: (path, mode) => changeDurably(path, () => chmod(at(path), mode)),
    duplicate: (from, to) => replace(to, (name) => linkOrCopy(at(from), name)),
    copy: (from, to) => replace(to, (name) => copyBytes(at(from), name)),
    gunzip: (from, to, bytes) => replace(to, (name) => gunzipBytes(at(from), name, bytes)),
    place: (placement) => placeFile(root, placement),
  }
}
