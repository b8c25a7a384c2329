import { DroverError } from '@drover/protocol'
import { AGENT_LAYOUT } from '@drover/protocol/agent-update'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath, joinPath } from '../../host/path.ts'
import { runUnconfined } from '../../host/transient-units.ts'
import { coordinatorSources, downloadVerified, hashMismatch } from '../shared/download.ts'
import type { StepContext } from '../shared/step.ts'
import { releaseFolderOf } from './switch-release.ts'
import type { Target } from './verify-release.ts'

type Context = StepContext<'agent.update'>
type ReleaseFile = Target['files'][number]

const RELEASES = absolutePath(AGENT_LAYOUT.releases)
export const STAGING_FOLDER = joinPath(RELEASES, '.new.update')
const DOWNLOAD = joinPath(STAGING_FOLDER, '.download')
const RESERVE_BYTES = 16 * MIB

/**
 * Downloads and unpacks one file of a release, and returns the size of the download. The unpacked file is
 * checked against the signed size and hash, because the gzip's size and hash aren't trusted.
 */
const downloadFile = async (host: HostWriter, context: Context, file: ReleaseFile): Promise<number> => {
  const { params, settings, reportProgress } = context
  const gzip = params.downloads.find(({ name }) => name === file.name)
  if (gzip === undefined) throw new DroverError('update.release', `the coordinator has no ${file.name}`)
  const space = { free: await host.files.freeBytes(RELEASES), need: gzip.bytes + file.bytes + RESERVE_BYTES }
  const shortage = describeSpaceShortage(RELEASES, space)
  if (shortage !== null) throw new DroverError('step.space', shortage)
  const wanted = { sha256: gzip.sha256, releaseName: file.name, maxBytes: gzip.bytes }
  const sources = coordinatorSources(settings, gzip.sha256)
  const bytes = await downloadVerified(host, sources, { wanted, to: DOWNLOAD, reportProgress })
  const path = joinPath(STAGING_FOLDER, file.name)
  await host.files.gunzip(DOWNLOAD, path, file.bytes)
  await host.files.remove(DOWNLOAD)
  const sha256 = await host.files.sha256(path)
  if (sha256 !== file.sha256)
    throw hashMismatch('the coordinator', { ...wanted, sha256: file.sha256 }, sha256 ?? '')
  await host.files.setMode(path, file.name === 'node' ? 0o755 : 0o644)
  return bytes
}

/** A host whose `children.cjs` is broken would connect, but never run a step again, not even an update. */
const assertProgramsStart = async (host: HostWriter, { id }: Target): Promise<void> => {
  for (const program of ['agent.cjs', 'children.cjs']) {
    const command = [joinPath(STAGING_FOLDER, 'node'), joinPath(STAGING_FOLDER, program), '--version']
    await runUnconfined(host, command).catch((error: unknown) => {
      if (!(error instanceof DroverError) || error.code !== 'step.tool') throw error
      throw new DroverError('update.failed', `${program} of ${id} doesn't start`, {
        evidence: error.evidence,
      })
    })
  }
}

/**
 * Puts a release beside the current one, and removes all others. Unchanged files, such as Node, become hard
 * links. Returns the bytes that were downloaded.
 */
export const stageRelease = async (
  host: HostWriter,
  context: Context,
  { target, current }: { readonly target: Target; readonly current: string },
): Promise<number> => {
  for (const name of (await host.files.list(RELEASES)) ?? [])
    if (name !== current) await host.files.removeTree(joinPath(RELEASES, name))
  await host.files.makeFolder(STAGING_FOLDER, 0o755)
  let downloaded = 0
  for (const file of target.files) {
    const installed = joinPath(releaseFolderOf(current), file.name)
    if ((await host.files.sha256(installed)) === file.sha256)
      await host.files.duplicate(installed, joinPath(STAGING_FOLDER, file.name))
    else downloaded += await downloadFile(host, context, file)
  }
  await host.files.write(
    joinPath(STAGING_FOLDER, AGENT_LAYOUT.signedAt),
    `${String(target.signedAt)}\n`,
    0o644,
  )
  await assertProgramsStart(host, target)
  await host.files.rename(STAGING_FOLDER, releaseFolderOf(target.id))
  return downloaded
}
