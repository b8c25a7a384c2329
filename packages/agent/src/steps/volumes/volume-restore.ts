import { DroverError } from '@drover/protocol'
import { moveTagOf, restoredFolderOf } from '@drover/protocol/volumes'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { DUMP_FILE, VOLUME_MOUNT } from '../../host/restic.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { removeFilesToRewrite } from './move-staging.ts'
import { restoreSnapshot, runRestic } from './restic.ts'

type Context = StepContext<'volume.restore'>

const folderOf = ({ params }: Context): AbsolutePath => absolutePath(restoredFolderOf(params))

/** A move's staging folder is named after its claim, so that another attempt builds on what it holds. */
const stagingOf = ({ params }: Context): AbsolutePath =>
  absolutePath(
    params.pass === undefined
      ? `${params.storage}/.restore-${params.volume}`
      : restoredFolderOf({ ...params, volume: '.move' }),
  )

const resultOf = (context: Context): AbsolutePath =>
  context.params.pass === 'first' ? stagingOf(context) : folderOf(context)

/** Returns the folder with the verified data. */
const restoreIntoFolder = async (
  host: HostWriter,
  context: Context,
  into: AbsolutePath,
): Promise<AbsolutePath> => {
  const folder = joinPath(into, VOLUME_MOUNT.slice(1))
  const { snapshot = '', pass, empty } = context.params
  const from = pass === undefined ? [snapshot] : ['latest', '--tag', moveTagOf(context.params)]
  if (!empty && (await host.files.has(folder))) await removeFilesToRewrite(host, context, { from, into })
  if (empty) {
    // restic checks the hash of all that it reads.
    await runRestic(host, context, {
      args: ['dump', snapshot, DUMP_FILE],
      isLowPriority: false,
    })
    await host.files.makeFolder(folder, 0o777)
  } else
    await restoreSnapshot(host, context, { from: pass === undefined ? from : [...from, '--delete'], into })
  if ((await host.files.stat(folder))?.kind !== 'folder')
    throw new DroverError('volume.damaged', "the backup doesn't hold a folder")
  return folder
}

/** The folder gets its name only once it is complete and flushed. */
const restore = async (host: HostWriter, context: Context): Promise<void> => {
  const storage = absolutePath(context.params.storage)
  const staging = stagingOf(context)
  if (!(await host.files.has(storage))) await host.files.makeFolder(storage, 0o700)
  await host.files.makeFolder(staging, 0o700)
  const folder = await restoreIntoFolder(host, context, (await host.files.realPath(staging)) ?? staging)
  // restic doesn't flush what it restores.
  const synced = await host.tools.change('sync', ['--file-system', folder])
  if (synced.code !== 0)
    throw new DroverError('step.tool', `the restored files can't be flushed: ${synced.stderr}`)
  if (context.params.pass !== 'first') await host.files.rename(folder, folderOf(context))
}

export const volumeRestoreStep: StepModule<'volume.restore'> = {
  kind: 'volume.restore',
  check: async (host, context) =>
    (await host.files.has(folderOf(context))) && !(await host.files.has(stagingOf(context)))
      ? { is: 'satisfied', message: 'the folder is restored' }
      : { is: 'needed', message: "the folder isn't restored yet" },
  note: async () => ({}),
  apply: async (host, context) => {
    if (!(await host.files.has(folderOf(context)))) await restore(host, context)
    if (context.params.pass !== 'first') await host.files.removeTree(stagingOf(context))
    return null
  },
  verify: async (host, context) => {
    if (await host.files.has(resultOf(context))) return {}
    throw new DroverError('volume.failed', `${resultOf(context)} has disappeared`)
  },
  undo: (host, context) => host.files.removeTree(stagingOf(context)),
}
