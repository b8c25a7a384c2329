import { DroverError, STEPS } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { VOLUME_MOUNT } from '../../host/restic.ts'
import { openStaging, removeStaging } from '../../host/staging-folders.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { resolveFiles } from './backup-source.ts'
import { restoreSnapshot } from './restic.ts'

type Context = StepContext<'volume.restore-file'>

/** It is outside the volume, so that no pod sees half a file or can lead restic astray. */
const stagingOf = ({ params }: Context): AbsolutePath =>
  absolutePath(`${params.volume.storage}/.restore-one-file`)

const restoreFile = async (host: HostWriter, context: Context) => {
  const { volume, snapshot, path, as, overwrite } = context.params
  const to = await resolveFiles(host, context.order, volume)
  const storage = absolutePath(volume.storage)
  const staging = stagingOf(context)
  if (!(await host.files.has(storage))) await host.files.makeFolder(storage, 0o700)
  // What an interrupted attempt has left may be a hard link to the file in the volume.
  await removeStaging(host, staging)
  await openStaging(host, staging)
  const into = (await host.files.realPath(staging)) ?? staging
  await restoreSnapshot(host, context, { from: [snapshot], into, only: [`${VOLUME_MOUNT}/${path}`] })
  const folders = path.split('/')
  const name = folders.pop() ?? ''
  const from = joinPath(into, VOLUME_MOUNT.slice(1))
  return host.files.place({ from, to, folders, name, as: as ?? name, overwrite })
}

export const volumeRestoreFileStep: StepModule<'volume.restore-file'> = {
  check: async () => ({ is: 'needed', message: 'only the restored file can be compared with the volume' }),
  apply: async (host, context) => {
    const outcome = await restoreFile(host, context).finally(() => removeStaging(host, stagingOf(context)))
    if (outcome !== 'exists') return { outcome }
    const { path, as = path } = context.params
    throw new DroverError('volume.file-exists', `the volume has a different ${JSON.stringify(as)}`)
  },
  // restic has read the file back. A pod may have changed or removed it since.
  verify: async (_host, { order }, receipt) => STEPS[order.kind].result.parse(receipt),
  undo: 'irreversible',
}
