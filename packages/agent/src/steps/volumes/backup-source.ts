// Finds what a backup reads, and stores it with restic.
import { randomUUID } from 'node:crypto'
import type { StepParams, StepResult } from '@drover/protocol'
import { claimNameOf, type ClaimRef, moveTagOf, type PodCommand } from '@drover/protocol/volumes'
import { findPodMount } from '../../core/volumes/pod-mounts.ts'
import type { HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { resolveVolumeFolder } from '../../host/read/volume-folder.ts'
import { DUMP_FILE, type ResticCommand, VOLUME_MOUNT } from '../../host/restic.ts'
import type { StepContext } from '../shared/step.ts'
import { execArguments, findReadyPod, noReadyPod } from './claim-pods.ts'
import { readOutput, runRestic } from './restic.ts'
import { useMount } from './use-mount.ts'

export type BackupJob = { readonly host: HostWriter; readonly context: StepContext<'volume.backup'> }

type Subject = Pick<StepParams<'volume.backup'>, 'claim' | 'source' | 'pause' | 'omit'>
export type StoredBackup = NonNullable<StepResult<'volume.backup'>['others']>[number]

export type SourceVolume = Omit<Subject, 'source'> & {
  readonly storage: string
  readonly path: AbsolutePath
  /** Unlike the path of a mount, it stays the same when the pod is replaced. */
  readonly id: string
  /** The folders that were seen being rewritten during this backup. */
  readonly rewritten: string[]
}

/** Returns a volume's folder or mount. */
export const resolveFiles = (
  host: HostWriter,
  order: Parameters<typeof useMount>[1],
  files: StepParams<'volume.restore-file'>['volume'],
): Promise<AbsolutePath> =>
  'mount' in files
    ? useMount(host, order, (points) => findPodMount(points, files.mount))
    : resolveVolumeFolder(host, files)

/** Leaves out a subject that is a dump. */
export const findVolumes = async ({ host, context }: BackupJob): Promise<readonly SourceVolume[]> => {
  const { params, order } = context
  const volumes: SourceVolume[] = []
  for (const { claim, source, pause, omit } of [params, ...(params.set?.others ?? [])]) {
    if (!('storage' in source)) continue
    const path = await resolveFiles(host, order, source)
    const id = 'mount' in source ? source.mount.volume : path
    volumes.push({ claim, pause, omit, storage: source.storage, path, id, rewritten: [] })
  }
  return volumes
}

const store = async (
  { host, context }: BackupJob,
  claim: ClaimRef,
  source: Pick<ResticCommand, 'args' | 'folder' | 'from'>,
): Promise<StoredBackup> => {
  const { pass } = context.params
  const stored = { snapshot: '', bytes: 0, addedBytes: 0, database: null }
  await runRestic(host, context, {
    ...source,
    args: [
      'backup',
      '--json',
      '--cleanup-cache',
      '--host',
      claimNameOf(claim),
      // A write through mmap may change neither a file's size nor its times.
      ...(pass === undefined ? [] : ['--force', '--tag', moveTagOf(context.params)]),
      ...source.args,
    ],
    isLowPriority: pass !== 'final',
    to: readOutput(context, ({ message_type, snapshot_id, total_bytes_processed, data_added_packed }) => {
      if (message_type === 'summary')
        Object.assign(stored, {
          snapshot: snapshot_id,
          bytes: total_bytes_processed,
          addedBytes: data_added_packed,
        })
    }),
  })
  return stored
}

/** `folder` stands in for the volume. The omitted folders themselves stay, with their owners. */
export const storeFiles = (
  job: BackupJob,
  { claim, omit, path }: SourceVolume,
  folder: ResticCommand['folder'] = { path, isReadOnly: true },
): Promise<StoredBackup> =>
  store(job, claim, {
    folder,
    args: [
      ...(omit?.folders ?? []).map((name) => `--exclude=${VOLUME_MOUNT}/${name}/*`),
      ...(omit?.caches === true ? ['--exclude-caches'] : []),
      VOLUME_MOUNT,
    ],
  })

export const storeDump = async (job: BackupJob, command: PodCommand): Promise<StoredBackup> => {
  const { claim } = job.context.params
  const pod = await findReadyPod(job.host, claim, command)
  if (pod === undefined) throw noReadyPod(claim, command)
  // kubectl exec can lose the end of the output and still succeed.
  const trailer = randomUUID()
  const kubectl = execArguments(pod, claim, { ...command, hasInput: false, after: `printf %s ${trailer}` })
  return store(job, claim, { args: ['--stdin', '--stdin-filename', DUMP_FILE], from: { kubectl, trailer } })
}
