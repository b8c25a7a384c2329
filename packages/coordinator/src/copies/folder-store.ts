import { createReadStream } from 'node:fs'
import { type FileHandle, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { COPY_HEAD, DroverError, type Snapshot, SnapshotNameSchema } from '@drover/protocol'
import { readCopyHead } from '@drover/protocol/node'
import { UPLOAD_ENDING } from '../clear-uploads.ts'
import { FLOOR, tooLittle } from '../free-space.ts'
import type { CopyFile } from '../store/copies.ts'
import {
  claimFolder,
  type CopyFolder,
  folderOf,
  listFolders,
  makeFolder,
  namedFolder,
  syncFolder,
  uidFolder,
  unlessMissing,
} from './copy-folders.ts'
import type { CopyRef, CopyStage, CopyStore } from './copy-store.ts'
import { explainFaults } from './explain-faults.ts'

const ENDING = '.copy'
/** How long a partial upload is kept after it last grew. */
const HALVES_STAY = 7 * 86_400_000
const MIB = 1_048_576

const fileIn = (folder: string, { name, sha256 }: Snapshot, stage: CopyStage): string => {
  const base = join(folder, SnapshotNameSchema.parse(name))
  return stage === 'whole' ? `${base}${ENDING}` : `${base}.${sha256.slice(0, 12)}${UPLOAD_ENDING}`
}

/**
 * Returns a backup's path in the folder named after its cluster. Throws for an invalid name, which could
 * escape the root.
 */
export const copyFile = (root: string, snapshot: Snapshot, stage: CopyStage): string =>
  fileIn(namedFolder(root, snapshot.cluster), snapshot, stage)

/**
 * Creates a store that keeps backups as files, in one folder per cluster. `freeBytes` returns the free disk
 * space at a path.
 */
export const createFolderStore = (root: string, freeBytes: (path: string) => Promise<number>): CopyStore => {
  /** The last known folder of each cluster UID, for use in messages. */
  const places = new Map<string | undefined, string>()
  const pathOf = async (copy: CopyRef, stage: CopyStage): Promise<string> => {
    const folder = await folderOf(root, copy.cluster, copy.uid)
    if (copy.uid !== undefined) places.set(copy.uid, folder)
    return fileIn(folder, copy, stage)
  }
  const list = async (): Promise<readonly CopyFile[]> => {
    const copies: CopyFile[] = []
    for (const folder of await listFolders(root)) {
      if (folder.uid !== undefined) places.set(folder.uid, folder.path)
      const found = await Promise.all((await filesIn(folder, ENDING)).map((path) => readCopy(folder, path)))
      copies.push(...found.filter((copy) => copy !== null))
    }
    return copies
  }
  return {
    list: () => explainFaults(root, list),
    begun: async (copy) => (await unlessMissing(stat(await pathOf(copy, 'begun')), null))?.size ?? 0,
    requireSpace: async (bytes) => {
      await makeFolder(root)
      const said = tooLittle(await freeBytes(root), bytes + FLOOR, 'copies')
      if (said !== null) throw new DroverError('copy.space', said)
    },
    append: async (copy, from, body) => {
      const path = await pathOf(copy, 'begun')
      await makeFolder(dirname(path))
      if (copy.uid !== undefined) await claimFolder(root, copy.cluster, copy.uid)
      return append(path, from, body)
    },
    read: async (copy, stage) => {
      const path = await pathOf(copy, stage)
      const { size } = await stat(path)
      return { bytes: size, data: readFrom(path) }
    },
    keep: async (copy) => {
      const whole = await pathOf(copy, 'whole')
      await rename(await pathOf(copy, 'begun'), whole)
      await syncFolder(dirname(whole))
    },
    remove: async (copy, stage) => rm(await pathOf(copy, stage), { force: true }),
    clear: (now) => explainFaults(root, () => clear(root, now)),
    assign: (owner, copies) =>
      explainFaults(root, async () => {
        await assign(root, owner, copies)
        await list()
      }),
    placeOf: (cluster, uid) => places.get(uid) ?? join(root, cluster),
  }
}

const filesIn = async ({ path }: CopyFolder, ending: string): Promise<readonly string[]> =>
  (await readdir(path)).filter((name) => name.endsWith(ending)).map((name) => join(path, name))

const clear = async (root: string, now: number): Promise<number> => {
  const folders = await listFolders(root)
  const halves = (await Promise.all(folders.map((folder) => filesIn(folder, UPLOAD_ENDING)))).flat()
  const ages = await Promise.all(halves.map(async (path) => now - (await stat(path)).mtimeMs))
  const old = halves.filter((_half, at) => (ages[at] ?? 0) > HALVES_STAY)
  for (const path of old) await rm(path, { force: true })
  return old.length
}

const exists = async (path: string): Promise<boolean> => (await unlessMissing(stat(path), null)) !== null

/**
 * The owner's files stay where older releases look for them. The owner claims the folder last, after all
 * other files have been moved out.
 */
const assign = async (root: string, ...[owner, copies]: Parameters<CopyStore['assign']>): Promise<void> => {
  const ownFolder = await folderOf(root, owner.cluster, owner.uid)
  for (const copy of copies) {
    const folder = copy.uid === owner.uid ? ownFolder : uidFolder(root, copy.uid)
    const [from, to] = [copyFile(root, copy, 'whole'), fileIn(folder, copy, 'whole')]
    if ((await exists(to)) || !(await exists(from))) continue
    await makeFolder(folder)
    await rename(from, to)
    for (const changed of [folder, dirname(from), root]) await syncFolder(changed)
  }
  await claimFolder(root, owner.cluster, owner.uid)
}

const readCopy = async (
  { path: folder, cluster, uid }: CopyFolder,
  path: string,
): Promise<CopyFile | null> => {
  const found = await stat(path)
  if (!found.isFile()) return null
  const file = await open(path, 'r')
  try {
    const { buffer, bytesRead } = await file.read(new Uint8Array(COPY_HEAD), 0, COPY_HEAD, 0)
    const snapshot = readCopyHead(buffer.subarray(0, bytesRead))?.snapshot
    if (snapshot?.cluster !== cluster || fileIn(folder, snapshot, 'whole') !== path) return null
    return { snapshot, since: Math.floor(found.mtimeMs), ...(uid === undefined ? {} : { uid }) }
  } catch (error) {
    // Read errors don't include the path, so add it.
    throw Object.assign(error as Error, { path })
  } finally {
    await file.close()
  }
}

/** Opens the file lazily, on the first read. */
async function* readFrom(path: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path, { highWaterMark: MIB }) as AsyncIterable<Uint8Array>
}

const append = async (path: string, from: number, body: AsyncIterable<Uint8Array>): Promise<number> => {
  const file = await open(path, from === 0 ? 'w' : 'r+', 0o600)
  try {
    const at = await writeAll(file, from, body)
    await file.sync()
    return at
  } catch (error) {
    if (isFull(error)) {
      // Free the space, because the database needs it more. The next attempt starts from the beginning.
      await rm(path, { force: true })
      throw new DroverError('copy.space', "the coordinator's disk is full", { cause: error })
    }
    await file.sync()
    throw error
  } finally {
    await file.close()
  }
}

const writeAll = async (file: FileHandle, from: number, body: AsyncIterable<Uint8Array>): Promise<number> => {
  let at = from
  for await (const chunk of body) {
    for (let had = 0; had < chunk.length;)
      had += (await file.write(chunk, had, chunk.length - had, at + had)).bytesWritten
    at += chunk.length
  }
  return at
}

const isFull = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT')
