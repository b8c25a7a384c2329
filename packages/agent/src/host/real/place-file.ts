// Puts a file into a volume whose pods keep running. The volume is entered one folder at a time, so that no
// symlink is followed, and each new entry gets its name only once it is complete.
import { createHash } from 'node:crypto'
import { closeSync, createReadStream, fstatSync, lstatSync, type Stats } from 'node:fs'
import { chmod, chown, link, mkdir, open, rename, unlink } from 'node:fs/promises'
import { DroverError } from '@drover/protocol'
import { fsyncPath } from '@drover/protocol/node'
import type { FilePlacement, PlacementOutcome } from '../files.ts'
import { errnoOf, nullIfMissing } from './errno.ts'
import { openFolder, openRegularFile, pathIn, pathOf } from './untrusted-paths.ts'

/** A crash may leave these in the volume. The next attempt takes them away. */
const NEW_FOLDER = '.drover-new-folder'
const NEW_FILE = '.drover-new-file'

const entryIn = (folder: number, name: string): Buffer => pathIn(folder, Buffer.from(name).toString('latin1'))

const statOf = (entry: Buffer): Stats | undefined => lstatSync(entry, { throwIfNoEntry: false })

const enter = (opened: DisposableStack, folder: number, name: string): number => {
  try {
    return opened.adopt(openFolder(entryIn(folder, name)), closeSync)
  } catch (error) {
    if (errnoOf(error) !== 'ENOTDIR') throw error
    throw new DroverError('volume.workload', `${JSON.stringify(name)} is now a link or a file, not a folder`)
  }
}

const copyOwnerAndMode = async (descriptor: number, { uid, gid, mode }: Stats): Promise<void> => {
  await chown(pathOf(descriptor), uid, gid)
  await chmod(pathOf(descriptor), mode & 0o7777)
}

const createFolder = async (parent: number, name: string, like: Stats): Promise<void> => {
  using opened = new DisposableStack()
  const temporary = entryIn(parent, NEW_FOLDER)
  if (statOf(temporary) === undefined) await mkdir(temporary, 0o700)
  await copyOwnerAndMode(enter(opened, parent, NEW_FOLDER), like)
  await rename(temporary, entryIn(parent, name))
  await fsyncPath(pathOf(parent))
}

const digestOf = async (file: number): Promise<string> => {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(pathOf(file))) hash.update(chunk as Buffer)
  return hash.digest('hex')
}

const isSameFile = async (source: number, entry: Buffer): Promise<boolean> => {
  const other = openRegularFile(entry)
  if (other === null) return false
  using opened = new DisposableStack()
  const wanted = fstatSync(source)
  const found = fstatSync(opened.adopt(other, closeSync))
  const isAlike = (['size', 'uid', 'gid', 'mode'] as const).every((key) => wanted[key] === found[key])
  return isAlike && (await digestOf(source)) === (await digestOf(other))
}

const copyFile = async (source: number, entry: Buffer): Promise<void> => {
  const stats = fstatSync(source)
  await using copy = await open(entry, 'wx', 0o600)
  await copy.writeFile(createReadStream(pathOf(source), { highWaterMark: 1_048_576 }))
  await copyOwnerAndMode(copy.fd, stats)
  await copy.utimes(stats.atime, stats.mtime)
  await copy.sync()
}

/** Opens the file's folder below `from` and below `to`, and creates those that `to` lacks. */
const enterFolders = async (opened: DisposableStack, root: string, { from, to, folders }: FilePlacement) => {
  const enterPath = (path: string): number =>
    path
      .split('/')
      .reduce((folder, name) => enter(opened, folder, name), opened.adopt(openFolder(`${root}/`), closeSync))
  let source = enterPath(from)
  let target = enterPath(to)
  for (const name of folders) {
    source = enter(opened, source, name)
    if (statOf(entryIn(target, name)) === undefined) await createFolder(target, name, fstatSync(source))
    target = enter(opened, target, name)
  }
  return { source, target }
}

/** Implements `files.place`. `root` is prefixed to the host's paths. */
export const placeFile = async (root: string, placement: FilePlacement): Promise<PlacementOutcome> => {
  using opened = new DisposableStack()
  const { source, target } = await enterFolders(opened, root, placement)
  const original = entryIn(source, placement.name)
  const file = openRegularFile(original)
  if (file === null) throw new DroverError('volume.damaged', "what was restored isn't a regular file")
  opened.adopt(file, closeSync)
  const entry = entryIn(target, placement.as)
  const temporary = entryIn(target, NEW_FILE)
  await nullIfMissing(unlink(temporary))
  const existing = statOf(entry)
  if (existing?.isDirectory() === true)
    throw new DroverError('volume.workload', `${JSON.stringify(placement.as)} is now a folder`)
  if (existing !== undefined && (await isSameFile(file, entry))) return 'unchanged'
  if (existing !== undefined && !placement.overwrite) return 'exists'
  await fsyncPath(pathOf(file))
  // Unlike rename, link fails if a pod has created the file meanwhile.
  const publish = placement.overwrite ? rename : link
  await publish(original, entry).catch(async (error: unknown) => {
    if (errnoOf(error) !== 'EXDEV') throw error
    await copyFile(file, temporary)
      .then(() => publish(temporary, entry))
      .finally(() => nullIfMissing(unlink(temporary)))
  })
  await fsyncPath(pathOf(target))
  return existing === undefined ? 'created' : 'replaced'
}
