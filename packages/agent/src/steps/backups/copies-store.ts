import { DroverError, MAX_HOST_COPIES, type StepParams, textDigest } from '@drover/protocol'
import { describeCopySpaceShortage } from '../../core/disk-space.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { joinPath, parentFolderOf } from '../../host/path.ts'
import { COPY_PATHS } from '../../host/read/backup-copies.ts'
import { archiveFileOf, fetchFile, listCopies, manifestFileOf, readCopySpace } from './stored-copies.ts'
import type { StepCheckResult, StepContext, StepModule } from '../shared/step.ts'

type Context = StepContext<'copies.store'>
type NewCopy = NonNullable<StepParams<'copies.store'>['add']>

const PARTIAL_DOWNLOAD_PATH = joinPath(COPY_PATHS.copies, '.download')

const hasArchive = async (host: HostReader, { path, sha256 }: NewCopy): Promise<boolean> =>
  (await host.files.sha256(archiveFileOf(path))) === sha256

const hasManifest = async (host: HostReader, { path, manifest }: NewCopy): Promise<boolean> =>
  (await host.files.sha256(manifestFileOf(path))) === textDigest(manifest)

const hasAnyOf = async (host: HostReader, copies: readonly string[]): Promise<boolean> => {
  for (const file of copies.flatMap((copy) => [archiveFileOf(copy), manifestFileOf(copy)]))
    if (await host.files.has(file)) return true
  return false
}

const removeCopies = async (host: HostWriter, copies: readonly string[]): Promise<void> => {
  for (const copy of copies) {
    await host.files.remove(manifestFileOf(copy))
    await host.files.remove(archiveFileOf(copy))
  }
}

/** Throws step.space unless the new backup fits. Spare backups are deleted only if that makes enough room. */
const makeRoom = async (host: HostWriter, { params }: Context, add: NewCopy): Promise<void> => {
  const space = await readCopySpace(host, COPY_PATHS.copies, params.budgetBytes)
  const { copies } = await listCopies(host, params.installation)
  const shortageWithout = (removed: readonly string[]): string | null => {
    const gone = copies.filter(({ path }) => removed.includes(path))
    if (copies.length - gone.length >= MAX_HOST_COPIES)
      return `it already stores ${String(MAX_HOST_COPIES)} copies, which is the limit`
    const freed = gone.reduce((sum, { bytes }) => sum + bytes, 0)
    return describeCopySpaceShortage(space, add.bytes + add.manifest.length - freed)
  }
  if (shortageWithout([]) === null) return
  // An existing backup with the new backup's name must be damaged, so it can be deleted too.
  const spare = [...params.spare, add.path]
  const shortage = shortageWithout(spare)
  if (shortage !== null) throw new DroverError('step.space', shortage)
  await removeCopies(host, spare)
}

/** The manifest marks a copy as complete, so it is written last. */
const addCopy = async (host: HostWriter, context: Context, add: NewCopy): Promise<void> => {
  if (!(await hasArchive(host, add))) {
    await host.files.remove(PARTIAL_DOWNLOAD_PATH)
    await makeRoom(host, context, add)
    await host.files.makeFolder(COPY_PATHS.copies, 0o700)
    await fetchFile(host, context, { ...add, to: archiveFileOf(add.path), partial: PARTIAL_DOWNLOAD_PATH })
  }
  await host.files.write(manifestFileOf(add.path), add.manifest, 0o600)
}

const check = async (host: HostReader, { params: { add, drop } }: Context): Promise<StepCheckResult> => {
  const isStored = add === null || ((await hasManifest(host, add)) && (await hasArchive(host, add)))
  if (!isStored) return { is: 'needed', message: "the new copy doesn't exist yet" }
  return (await hasAnyOf(host, drop))
    ? { is: 'needed', message: 'replaced copies still exist' }
    : { is: 'satisfied', message: 'the copies are current' }
}

export const copiesStoreStep: StepModule<'copies.store'> = {
  check,
  apply: async (host, context) => {
    const { add, drop } = context.params
    if (add !== null) await addCopy(host, context, add)
    await removeCopies(host, drop)
    for (const copy of drop) await host.files.removeEmpty(parentFolderOf(archiveFileOf(copy)))
    return null
  },
  verify: async (host, { params: { installation, add, drop } }) => {
    const list = await listCopies(host, installation)
    const isAdded =
      add === null || list.copies.some(({ path, bytes }) => path === add.path && bytes === add.bytes)
    if (isAdded && !(await hasAnyOf(host, drop))) return list
    throw new DroverError('copy.damaged', `the copies in ${COPY_PATHS.copies} changed while they were stored`)
  },
  undo: 'irreversible',
}
