import { randomUUID } from 'node:crypto'
import { DroverError, STEPS } from '@drover/protocol'
import { claimNameOf, moveTagOf, type Omissions } from '@drover/protocol/volumes'
import type { HostWriter } from '../../host/host.ts'
import { databaseOf } from '../../host/read/database-files.ts'
import { resolveVolumeFolder } from '../../host/read/volume-folder.ts'
import { DUMP_FILE, type ResticCommand, VOLUME_MOUNT } from '../../host/restic.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { findPodMount } from '../../core/volumes/pod-mounts.ts'
import { useMount } from './use-mount.ts'
import { execArguments, findReadyPod, noReadyPod } from './claim-pods.ts'
import { readOutput, runRestic } from './restic.ts'
import { type PausedSource, preparePausedSource, removeShadowCopy, type VolumeFolder } from './shadow-copy.ts'

type Source = Pick<ResticCommand, 'args' | 'folder' | 'from'> & Omit<PausedSource, 'folder'>

const readFolder = async (
  host: HostWriter,
  context: StepContext<'volume.backup'>,
  volume: VolumeFolder,
): Promise<PausedSource> => {
  const { pass, pause } = context.params
  const folder = { path: volume.path, isReadOnly: true }
  if (pass !== undefined) return { folder, database: null }
  const source: PausedSource =
    pause === undefined
      ? { folder, database: await host.files.search(volume.path, databaseOf) }
      : await preparePausedSource(host, context, { volume, pause })
  const isCopyUseful =
    source.pause !== undefined && !('obstacle' in source.pause && source.pause.obstacle === 'no-room')
  if (!isCopyUseful) await removeShadowCopy(host, volume)
  return source
}

/** The folders themselves stay, with their owners. */
const excludeOptionsOf = (omit: Omissions | undefined): readonly string[] => [
  ...(omit?.folders ?? []).map((folder) => `--exclude=${VOLUME_MOUNT}/${folder}/*`),
  ...(omit?.caches === true ? ['--exclude-caches'] : []),
]

type FileSource = Extract<StepContext<'volume.backup'>['params']['source'], { readonly storage: string }>

const folderOf = async (
  host: HostWriter,
  { order }: StepContext<'volume.backup'>,
  source: FileSource,
): Promise<VolumeFolder> => {
  const { storage } = source
  if ('mount' in source) {
    const path = await useMount(host, order, (points) => findPodMount(points, source.mount))
    return { storage, path, id: source.mount.volume }
  }
  const path = await resolveVolumeFolder(host, source)
  return { storage, path, id: path }
}

const sourceOf = async (host: HostWriter, context: StepContext<'volume.backup'>): Promise<Source> => {
  const { claim, source } = context.params
  if ('storage' in source) {
    const volume = await folderOf(host, context, source)
    return {
      args: [...excludeOptionsOf(context.params.omit), VOLUME_MOUNT],
      ...(await readFolder(host, context, volume)),
    }
  }
  const pod = await findReadyPod(host, claim, source)
  if (pod === undefined) throw noReadyPod(claim, source)
  // kubectl exec can lose the end of the output and still succeed.
  const trailer = randomUUID()
  const kubectl = execArguments(pod, claim, { ...source, hasInput: false, after: `printf %s ${trailer}` })
  return { args: ['--stdin', '--stdin-filename', DUMP_FILE], from: { kubectl, trailer }, database: null }
}

export const volumeBackupStep: StepModule<'volume.backup'> = {
  check: async () => ({ is: 'needed', message: 'every order makes a backup' }),
  apply: async (host, context) => {
    const { pass } = context.params
    const { database, pause, writtenBytes = 0, ...source } = await sourceOf(host, context)
    const result = { snapshot: '', bytes: 0, addedBytes: 0, database, ...(pause && { pause, writtenBytes }) }
    await runRestic(host, context, {
      ...source,
      args: [
        'backup',
        '--json',
        '--cleanup-cache',
        '--host',
        claimNameOf(context.params.claim),
        // A write through mmap may change neither a file's size nor its times.
        ...(pass === undefined ? [] : ['--force', '--tag', moveTagOf(context.params)]),
        ...source.args,
      ],
      isLowPriority: pass !== 'final',
      to: readOutput(
        context,
        ({ message_type: type, snapshot_id, total_bytes_processed, data_added_packed }) => {
          if (type === 'summary')
            Object.assign(result, {
              snapshot: snapshot_id,
              bytes: total_bytes_processed,
              addedBytes: data_added_packed,
            })
        },
      ),
    })
    return result
  },
  verify: async (_host, _context, receipt) => {
    const { data } = STEPS['volume.backup'].result.safeParse(receipt)
    if (data === undefined) throw new DroverError('volume.failed', 'restic reported no snapshot')
    return data
  },
  undo: 'nothing-to-undo',
}
