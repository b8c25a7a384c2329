import { DroverError, type ErrorCode, textDigest } from '@drover/protocol'
import { claimNameOf, moveTagOf, restoredFolderOf } from '@drover/protocol/volumes'
import { findMarkedMount } from '../../core/volumes/pod-mounts.ts'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { DUMP_FILE, VOLUME_MOUNT } from '../../host/restic.ts'
import { hasStaging, openStaging, removeStaging } from '../../host/staging-folders.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { removeFilesToRewrite } from './move-staging.ts'
import { restoreSnapshot, runRestic } from './restic.ts'
import { useMount } from './use-mount.ts'

type Context = StepContext<'volume.restore'>

const folderOf = ({ params }: Context): AbsolutePath => absolutePath(restoredFolderOf(params))

const stagingPrefixOf = ({ params }: Context): string =>
  `.restore-${textDigest(claimNameOf(params.claim)).slice(0, 12)}-`

/** A staging folder isn't named after the new volume, so that another plan builds on what it holds too. */
const stagingOf = (context: Context): AbsolutePath => {
  const { pass, storage, snapshot = 'empty' } = context.params
  return absolutePath(
    pass === undefined
      ? `${storage}/${stagingPrefixOf(context)}${snapshot.slice(0, 12)}`
      : restoredFolderOf({ ...context.params, volume: '.move' }),
  )
}

const resultOf = (context: Context): AbsolutePath =>
  context.params.pass === 'first' ? stagingOf(context) : folderOf(context)

/** restic checks the hash of all that it reads. */
const verifyDump = async (host: HostWriter, context: Context): Promise<void> => {
  const { snapshot, restic = '' } = context.params
  if (snapshot === undefined) return
  const command = { args: ['dump', snapshot, DUMP_FILE], isLowPriority: false }
  await runRestic(host, { ...context, params: { restic } }, command)
}

/** restic doesn't flush what it restores. */
const flush = async (host: HostWriter, folder: AbsolutePath): Promise<void> => {
  const synced = await host.tools.change('sync', ['--file-system', folder])
  if (synced.code !== 0)
    throw new DroverError('step.tool', `the restored files can't be flushed: ${synced.stderr}`)
}

/** Fills `folder`, which is in `into`, with verified data. */
const fill = async (
  host: HostWriter,
  context: Context,
  { into, folder }: Readonly<Record<'into' | 'folder', AbsolutePath>>,
): Promise<void> => {
  const { snapshot, pass, empty, restic = '' } = context.params
  const withRestic = { ...context, params: { restic } }
  if (empty) {
    await verifyDump(host, context)
    return host.files.makeFolder(folder, 0o777)
  }
  const from = pass === undefined ? [snapshot ?? ''] : ['latest', '--tag', moveTagOf(context.params)]
  if (await host.files.has(folder)) await removeFilesToRewrite(host, withRestic, { from, into })
  await restoreSnapshot(host, withRestic, { from: pass === undefined ? from : [...from, '--delete'], into })
  if ((await host.files.stat(folder))?.kind !== 'folder')
    throw new DroverError('volume.damaged', "the backup doesn't hold a folder")
}

/** Frees the space that unfinished restores of the claim's other backups take. */
const removeOtherStaging = async (host: HostWriter, context: Context): Promise<void> => {
  const storage = absolutePath(context.params.storage)
  for (const name of (await host.files.list(storage)) ?? [])
    if (name.startsWith(stagingPrefixOf(context)) && joinPath(storage, name) !== stagingOf(context))
      await removeStaging(host, joinPath(storage, name))
}

/** The folder gets its name only once it is complete and flushed. */
const restore = async (host: HostWriter, context: Context): Promise<void> => {
  const storage = absolutePath(context.params.storage)
  const staging = stagingOf(context)
  if (!(await host.files.has(storage))) await host.files.makeFolder(storage, 0o700)
  await removeOtherStaging(host, context)
  await openStaging(host, staging)
  const into = (await host.files.realPath(staging)) ?? staging
  const folder = joinPath(into, VOLUME_MOUNT.slice(1))
  await fill(host, context, { into, folder })
  await flush(host, folder)
  if (context.params.pass !== 'first') await host.files.rename(folder, folderOf(context))
}

/** The staging folder stays empty. It records that this restore has found the volume empty, and may continue. */
const restoreIntoMount = async (host: HostWriter, context: Context): Promise<void> => {
  const { storage, volume, snapshot = '', restic = '', empty } = context.params
  const mount = await useMount(host, context.order, (points) => findMarkedMount(points, volume))
  const staging = absolutePath(`${storage}/.restore-${volume}`)
  const other = (await host.files.list(mount))?.find((name) => name !== 'lost+found')
  if (other !== undefined && !(await hasStaging(host, staging)))
    throw new DroverError(
      'volume.workload',
      `the volume isn't empty (it has ${JSON.stringify(other)}), and a restore overwrites nothing. Cancel this run, and restore into an empty claim with --into`,
    )
  if (empty) return verifyDump(host, context)
  await openStaging(host, staging)
  const into = (await host.files.realPath(staging)) ?? staging
  await host.files.makeFolder(joinPath(into, VOLUME_MOUNT.slice(1)), 0o700)
  await restoreSnapshot(host, { ...context, params: { restic } }, { from: [snapshot], into, mount })
  await flush(host, mount)
}

/** After these failures, the files would keep the disk full, or might be wrong. */
const DISCARDING_ERRORS: readonly ErrorCode[] = ['step.space', 'volume.damaged']

/** A move starts again, because restic can fail in the same way each time that it updates a changed file. */
const canContinueAfter = ({ params }: Context, error: unknown): boolean =>
  params.pass === undefined && !(error instanceof DroverError && DISCARDING_ERRORS.includes(error.code))

export const volumeRestoreStep: StepModule<'volume.restore'> = {
  check: async (host, context) =>
    (await host.files.has(folderOf(context))) && !(await hasStaging(host, stagingOf(context)))
      ? { is: 'satisfied', message: 'the folder is restored' }
      : { is: 'needed', message: "the folder isn't restored yet" },
  apply: async (host, context) => {
    if (context.params.provisioned === true) return restoreIntoMount(host, context).then(() => null)
    try {
      if (!(await host.files.has(folderOf(context)))) await restore(host, context)
    } catch (error) {
      if (!canContinueAfter(context, error)) await removeStaging(host, stagingOf(context))
      throw error
    }
    if (context.params.pass !== 'first') await removeStaging(host, stagingOf(context))
    return null
  },
  verify: async (host, context) => {
    // restic has read a mounted volume back.
    if (context.params.provisioned === true || (await host.files.has(resultOf(context)))) return {}
    throw new DroverError('volume.failed', `${resultOf(context)} has disappeared`)
  },
  undo: 'nothing-to-undo',
}
