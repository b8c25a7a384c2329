import { DroverError, type ReleaseFile, renderReleaseChecksums, textDigest } from '@drover/protocol'
import { describeCopySpaceShortage } from '../../core/disk-space.ts'
import { RECOVERY_COMMAND, RECOVERY_COMMAND_MARK } from '../../core/recovery-command.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { joinPath } from '../../host/path.ts'
import {
  COPY_PATHS,
  hasSystemCommand,
  readStoredReleaseId,
  recoveryCommandPath,
} from '../../host/read/backup-copies.ts'
import {
  bytesBelow,
  fetchFile,
  isStoredReleaseIntact,
  listCopies,
  readCopySpace,
  RELEASE_CHECKSUMS_FILE,
} from './stored-copies.ts'
import type { StepCheckResult, StepContext, StepModule } from '../shared/step.ts'

type Context = StepContext<'release.store'>

const PARTIAL_DOWNLOAD_PATH = joinPath(COPY_PATHS.releases, '.download')
const MAX_COMMAND_BYTES = 65_536

const idOf = (files: readonly ReleaseFile[]): string | null =>
  files.length === 0 ? null : textDigest(renderReleaseChecksums(files))

/** Returns the text of the command if this step wrote it, otherwise null. */
const readOwnCommand = async (host: HostReader): Promise<string | null> => {
  const stat = await host.files.stat(recoveryCommandPath(host))
  if (stat?.kind !== 'file' || stat.bytes > MAX_COMMAND_BYTES) return null
  const text = await host.files.text(recoveryCommandPath(host))
  return text?.includes(RECOVERY_COMMAND_MARK) === true ? text : null
}

const isCommandDue = async (host: HostReader): Promise<boolean> => {
  if (await host.files.has(recoveryCommandPath(host)))
    return ![null, RECOVERY_COMMAND].includes(await readOwnCommand(host))
  return !(await hasSystemCommand(host))
}

const otherReleases = async (host: HostReader, kept: readonly (string | null)[]): Promise<string[]> =>
  ((await host.files.list(COPY_PATHS.releases)) ?? []).filter(
    (name) => name !== 'current' && !kept.includes(name),
  )

const removeOtherReleases = async (host: HostWriter, kept: readonly (string | null)[]): Promise<void> => {
  for (const name of await otherReleases(host, kept))
    await host.files.removeTree(joinPath(COPY_PATHS.releases, name))
}

const isCurrent = async (host: HostReader, id: string | null): Promise<boolean> =>
  id === null
    ? !(await host.files.has(COPY_PATHS.releases)) && (await readOwnCommand(host)) === null
    : (await readStoredReleaseId(host)) === id &&
      !(await isCommandDue(host)) &&
      (await otherReleases(host, [id])).length === 0

const check = async (host: HostReader, { params: { files } }: Context): Promise<StepCheckResult> =>
  (await isCurrent(host, idOf(files))) && (files.length === 0 || (await isStoredReleaseIntact(host)))
    ? { is: 'satisfied', message: 'the release is current' }
    : { is: 'needed', message: "the release isn't current" }

/** The previous release stays until the new one is complete. Only the new one counts against the budget. */
const storeRelease = async (host: HostWriter, context: Context, id: string): Promise<void> => {
  const { files, budgetBytes } = context.params
  const folder = joinPath(COPY_PATHS.releases, id)
  await removeOtherReleases(host, [id, await host.files.readLink(COPY_PATHS.release)])
  const space = await readCopySpace(host, COPY_PATHS.releases, budgetBytes)
  const present = await bytesBelow(host, folder)
  const previous = (await bytesBelow(host, COPY_PATHS.releases)) - present
  const shortage = describeCopySpaceShortage(
    { ...space, used: space.used - previous },
    files.reduce((sum, { bytes }) => sum + bytes, 0) - present,
  )
  if (shortage !== null) throw new DroverError('step.space', `with the coordinator's release, ${shortage}`)
  await host.files.makeFolder(COPY_PATHS.releases, 0o700)
  for (const file of files) {
    const to = joinPath(folder, file.name)
    if ((await host.files.sha256(to)) !== file.sha256)
      await fetchFile(host, context, { ...file, to, partial: PARTIAL_DOWNLOAD_PATH })
  }
  await host.files.write(joinPath(folder, RELEASE_CHECKSUMS_FILE), renderReleaseChecksums(files), 0o600)
  await host.files.symlink(id, COPY_PATHS.release)
  if (await isCommandDue(host)) await host.files.write(recoveryCommandPath(host), RECOVERY_COMMAND, 0o755)
  await removeOtherReleases(host, [id])
}

const removeRelease = async (host: HostWriter): Promise<void> => {
  if ((await readOwnCommand(host)) !== null) await host.files.remove(recoveryCommandPath(host))
  await host.files.remove(COPY_PATHS.release)
  await host.files.removeTree(COPY_PATHS.releases)
}

export const releaseStoreStep: StepModule<'release.store'> = {
  check,
  apply: async (host, context) => {
    const id = idOf(context.params.files)
    await (id === null ? removeRelease(host) : storeRelease(host, context, id))
    return null
  },
  verify: async (host, { params: { installation, files } }) => {
    if (await isCurrent(host, idOf(files))) return listCopies(host, installation)
    throw new DroverError('copy.damaged', `${COPY_PATHS.releases} changed while the release was stored`)
  },
  undo: 'irreversible',
}
