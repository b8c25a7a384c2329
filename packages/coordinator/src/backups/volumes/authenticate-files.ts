// A host that only stores a copy must be able to return every file, and has no key. So a file is judged by its
// content, and not by who sends it. A pack is harmless until an index lists it.
import { hash } from 'node:crypto'
import { mkdir, readFile, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { DroverError } from '@drover/protocol'
import { repositoryHashOf } from '@drover/protocol/volumes'
import type { Context } from '../../fleet/context.ts'
import { markDamaged } from './volume-state.ts'
import { repositoryPasswordOf } from '../../hosts/orders/secrets/repository-keys.ts'
import { openRecord } from './records.ts'
import {
  addFile,
  deleteFiles,
  hasFile,
  listFiles,
  type NewFile,
  pathIn,
  type Repository,
} from './repository-files.ts'
import { isResticSnapshot, MAX_METADATA_BYTES, openResticKey, packsInIndex } from './restic-format.ts'

type Deps = Pick<Context, 'keys'>
type Content = { readonly file: string; readonly content: Buffer }

/** Returns the files that an authentic file needs, or null if it isn't authentic. */
const authenticate = async (
  context: Deps,
  repository: Repository,
  { file, content }: Content,
): Promise<readonly string[] | null> => {
  const { volumes, uid } = repository
  const keyFile = Buffer.from(repository.key, 'base64')
  if (file.startsWith('keys/')) return content.equals(keyFile) ? [] : null
  if (file.startsWith('records/')) return openRecord(context, uid, content) === null ? null : []
  volumes.masterKey ??= openResticKey(keyFile, repositoryPasswordOf(context.keys.kek, uid))
  const key = await volumes.masterKey
  if (file.startsWith('snapshots/')) return isResticSnapshot(key, content) ? [] : null
  return packsInIndex(key, content)?.map((id) => `data/${id}`) ?? null
}

const notAuthentic = (file: string): DroverError =>
  new DroverError('copy.damaged', `${file} isn't an authentic file of this repository`)

/**
 * Adds a file from a host or a target, and throws `copy.damaged` unless the file is authentic. A file that
 * was deleted on purpose is ignored. An index that lists missing packs is ignored too, and a repair replaces
 * it later.
 */
export const receiveFile = async (
  context: Deps & Pick<Context, 'freeBytes'>,
  repository: Repository,
  received: NewFile,
): Promise<void> => {
  const { file, bytes } = received
  if (file.startsWith('data/')) return addFile(context, repository, received)
  if (bytes > MAX_METADATA_BYTES) throw notAuthentic(file)
  const isWanted = async (path: string): Promise<boolean> => {
    const needed = await authenticate(context, repository, { file, content: await readFile(path) })
    if (needed === null) throw notAuthentic(file)
    if (repository.volumes.deleted.has(file)) return false
    const present = await Promise.all(needed.map((pack) => hasFile(repository, pack)))
    if (present.includes(false)) markDamaged(repository.volumes, file)
    return !present.includes(false)
  }
  return addFile(context, repository, { ...received, isWanted })
}

/** The folder for files that were found in the repository but aren't authentic. */
const QUARANTINE = 'quarantine'

/**
 * Whether a file is intact but not authentic. A file that doesn't match the checksum in its name counts as
 * damaged instead, and may be recovered from a copy.
 */
const isForeign = async (context: Deps, repository: Repository, file: string): Promise<boolean> => {
  const content = await readFile(pathIn(repository, file))
  if (hash('sha256', content) !== repositoryHashOf(file)) return false
  return (await authenticate(context, repository, { file, content })) === null
}

/**
 * Removes the files of the given types that aren't authentic from the repository and its copies. Returns the
 * names of those files.
 */
export const quarantineForeignFiles = async (
  context: Deps & Pick<Context, 'log'>,
  repository: Repository,
  types: readonly string[],
): Promise<readonly string[]> => {
  const folder = join(repository.folder, QUARANTINE)
  const foreign: string[] = []
  for (const [file, bytes] of Object.entries(await listFiles(repository, types))) {
    if (bytes <= MAX_METADATA_BYTES && !(await isForeign(context, repository, file))) continue
    await mkdir(folder, { recursive: true, mode: 0o700 })
    await rename(pathIn(repository, file), join(folder, file.replace('/', '-')))
    context.log.warn({}, `${file} isn't authentic, and was moved to ${folder}`)
    foreign.push(file)
  }
  await deleteFiles(repository, foreign)
  return foreign
}
